using System.Text;
using Gossip.Cli.Display;

namespace Gossip.Cli.Setup;

/// <summary>The key for a node that is being installed. It never comes from an argument, which every user of the machine can see.</summary>
/// <param name="Source">Where it came from, for errors.</param>
sealed record KeyInput(Keyring Keyring, string Source)
{
    /// <summary>From <c>--key-file</c>, else the environment, else the installed key file; null if there is none.</summary>
    public static async Task<KeyInput?> FindAsync(string? file, NodePaths paths, CancellationToken cancel) =>
        file == "-" ? await ReadInputAsync(cancel)
        : file is not null ? new KeyInput(ClusterKey.Read(file, $"--key-file {file}").Keyring, file)
        : ClusterKey.OfEnvironment() is { } variable ? new KeyInput(variable.Keyring, $"${ClusterKey.Variable}")
        : Installed(paths);

    /// <summary>Null if there is no key file.</summary>
    public static KeyInput? Installed(NodePaths paths) =>
        File.Exists(paths.KeyFile) ? new KeyInput(ClusterKey.Read(paths.KeyFile, paths.KeyFile).Keyring, paths.KeyFile) : null;

    /// <summary>From standard input; on a terminal, from a prompt that does not echo.</summary>
    public static async Task<KeyInput> ReadInputAsync(CancellationToken cancel) => await TryReadInputAsync(cancel)
        ?? throw new CliFailure($"no cluster key was given. Copy {NodePaths.Machine.KeyFile} from a node of the cluster, "
            + "and pass it on standard input or with --key-file", 2);

    /// <summary>Null if the input is empty.</summary>
    public static async Task<KeyInput?> TryReadInputAsync(CancellationToken cancel)
    {
        var source = Console.IsInputRedirected ? "standard input" : "the prompt";
        var text = await Task.Run(() => Console.IsInputRedirected ? SecretFile.Read(Console.OpenStandardInput(), source) : Prompt(), cancel)
            .WaitAsync(cancel);
        return string.IsNullOrWhiteSpace(text) ? null : new KeyInput(ClusterKey.Parse(text, source), source);
    }

    /// <summary>They have a key in common, as two steps of a rotation do.</summary>
    public bool IsRelatedTo(KeyInput other) => Keyring.Ids.Intersect(other.Keyring.Ids).Any();

    /// <summary>Another cluster's key never replaces the file: it may be the only one that opens a data directory or a backup.</summary>
    /// <exception cref="CliFailure">Another key is installed.</exception>
    public void CheckAgainst(NodePaths paths)
    {
        if (Installed(paths) is { } installed && !IsRelatedTo(installed))
            throw new CliFailure($"{paths.KeyFile} holds another key than {Source}, so this machine belongs to another cluster. "
                + (File.Exists(paths.SettingsFile)
                    ? "If the cluster's key was rotated, run 'gossip join SEED' with the new one. To start over, "
                        + "run 'gossip leave --delete-data' first. That also deletes its volumes: copy any that you need"
                    : "Move that file away first"));
    }

    /// <summary>Writes the key file (0600) unless it exists.</summary>
    public void Install(NodePaths paths)
    {
        CheckAgainst(paths);
        OwnerOnly.CreateFolder(paths.Config);
        if (!File.Exists(paths.KeyFile)) ClusterKey.Write(paths.KeyFile, Keyring);
    }

    static string Prompt()
    {
        Output.Note($"paste the cluster key and press Enter (it is in {NodePaths.Machine.KeyFile} on any node, and is not shown here):");
        var text = new StringBuilder();
        for (ConsoleKeyInfo key; (key = Console.ReadKey(intercept: true)) is { Key: not ConsoleKey.Enter, KeyChar: not '\u0004' };)
        {
            if (key.Key == ConsoleKey.Backspace) text.Length = Math.Max(0, text.Length - 1);
            else if (!char.IsControl(key.KeyChar)) text.Append(key.KeyChar);
        }
        return text.ToString();
    }
}
