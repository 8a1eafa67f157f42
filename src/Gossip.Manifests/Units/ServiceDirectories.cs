using System.Text.RegularExpressions;

namespace Gossip.Formats.Units;

/// <summary>The directories that the runner creates for a service, such as its <c>StateDirectory=</c>.</summary>
static partial class ServiceDirectories
{
    static readonly (string Kind, string Parent)[] Kinds =
        [("State", "/var/lib"), ("Cache", "/var/cache"), ("Logs", "/var/log"), ("Runtime", "/run"), ("Configuration", "/etc")];

    /// <returns>Their paths.</returns>
    public static List<string> ApplyTo(UnitPod pod, Unit unit)
    {
        List<string> all = [], settings = [];
        foreach (var (kind, parent) in Kinds)
        {
            var before = all.Count;
            var mode = unit.Last($"{kind}DirectoryMode");
            if (mode is not null && !Mode().IsMatch(mode.Value)) unit.Invalid(mode, mode.Value, "an octal mode such as 0750");
            foreach (var (entry, word) in unit.Words(unit.All($"{kind}Directory")))
            {
                if (RelativePath().IsMatch(word) && IsNormal(word)) all.Add($"{parent}/{word.TrimEnd('/')}");
                else unit.Invalid(entry, word, "a relative path of letters, digits and _ . @ -");
            }
            if (all.Count > before) pod.SetVariable($"{kind.ToUpperInvariant()}_DIRECTORY", string.Join(':', all[before..]));
            settings.AddRange(all[before..].Select(path => $"{mode?.Value ?? "755"}:{path}"));
        }
        pod.Set("Directories", all.Count == 0 ? null : string.Join(' ', settings));
        return all;
    }

    public static bool IsNormal(string relative) => relative.TrimEnd('/').Split('/').All(part => part is not ("" or "." or ".."));

    [GeneratedRegex(@"\A[A-Za-z0-9_.@/-]+\z")]
    private static partial Regex RelativePath();

    [GeneratedRegex(@"\A0?[0-7]{1,4}\z")]
    private static partial Regex Mode();
}
