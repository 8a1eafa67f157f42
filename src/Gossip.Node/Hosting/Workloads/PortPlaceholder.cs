using System.Text;
using Gossip.Core.Templates;

namespace Gossip.Node.Workloads;

/// <summary>
/// Stands for the number of a free port in a text. It is the port's name between NUL characters, which no argument or variable can hold,
/// so no valid text is taken for one.
/// </summary>
static class PortPlaceholder
{
    const string Prefix = "port:";

    public static string Of(string name) => $"\0{Prefix}{name}\0";

    public static bool IsIn(string text) => text.Contains($"\0{Prefix}", StringComparison.Ordinal);

    /// <summary>The ports that a text names; null if it has any other NUL character.</summary>
    public static string[]? NamesIn(string text)
    {
        var parts = text.Split('\0');
        string[] placeholders = [.. parts.Where((_, index) => index % 2 == 1)];
        var areWhole = parts.Length % 2 == 1 && placeholders.All(part => part.StartsWith(Prefix, StringComparison.Ordinal));
        return areWhole ? [.. placeholders.Select(part => part[Prefix.Length..])] : null;
    }

    /// <summary>The text for a pod's spec, where <c>$(NAME)</c> is a variable and <c>$$</c> one dollar sign.</summary>
    public static string ToSpec(string text)
    {
        var written = new StringBuilder();
        foreach (var (index, part) in text.Split('\0').Index())
        {
            var isPlaceholder = index % 2 == 1 && part.StartsWith(Prefix, StringComparison.Ordinal);
            if (isPlaceholder) written.Append("$(").Append(FreePort.VariableOf(part[Prefix.Length..])).Append(')');
            else written.Append(part.Replace("$", "$$", StringComparison.Ordinal));
        }
        return written.ToString();
    }
}
