namespace Gossip.Cli.Display;

/// <summary>An argument of a command that a message advises, so that the command can be pasted into a shell.</summary>
static class ShellWord
{
    public static string Quote(string word) =>
        word.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or ':' or '-' or '_' or '/')
        || OperatingSystem.IsWindows() && !word.Contains(' ', StringComparison.Ordinal)
            ? word
            : $"'{word.Replace("'", "'\\''")}'";
}
