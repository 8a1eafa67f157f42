using System.Net;
using Gossip.Cli.Display;
using Gossip.Cli.Setup;

namespace Gossip.Cli;

/// <summary>The cluster's key, and the file that holds it, if one does.</summary>
sealed record ClusterKey(Keyring Keyring, string? File)
{
    public const string Variable = "GOSSIP_KEY";

    /// <summary>Where this user's own keys are: one a cluster's label, for trying things out on one machine.</summary>
    static string OwnFolder => Path.Combine(
        Environment.GetFolderPath(Environment.SpecialFolder.ApplicationData, Environment.SpecialFolderOption.DoNotVerify), "gossip");

    /// <summary>
    /// The given key, else that of the file, else of the environment, else this user's own, which is made when first asked for. That one
    /// is for nodes on loopback: those of other machines could not have it.
    /// </summary>
    /// <exception cref="CliFailure">It cannot be read, others can read it too, or there is none for this address.</exception>
    public static ClusterKey Find(string? key, string? file, IPAddress bind, string cluster)
    {
        if (key is not null && file is not null) throw new CliFailure("give --key or --key-file, not both", 2);
        if (key is not null)
        {
            Output.Note("warning: other users of this machine can see --key in the process list. Use --key-file");
            return new ClusterKey(Parse(key, "--key"), null);
        }
        if (file is not null) return Read(file, $"--key-file {file}");
        if (OfEnvironment() is { } variable) return variable;
        if (!IPAddress.IsLoopback(bind))
            throw new CliFailure($"a node on {bind} needs the cluster key. Create one with 'gossip keygen --to cluster.key', "
                + "and start every node with --key-file cluster.key", 2);
        return OwnOf(OwnFolder, cluster);
    }

    /// <summary>The key file of the node that <c>gossip init</c> or <c>gossip join</c> installed for this user, or null.</summary>
    public static string? InstalledFile =>
        NodePaths.Current is var paths && InstalledNode.Load(paths) is { HasLeft: false } ? paths.KeyFile : null;

    /// <summary>For a client: the key of the environment, else of the installed node, else this user's own, if it has one.</summary>
    public static ClusterKey? FindKnown(string cluster = "gossip") =>
        OfEnvironment() ?? (InstalledFile is { } installed ? Read(installed, installed) : null)
        ?? (OwnFile(OwnFolder, cluster) is var own && System.IO.File.Exists(own) ? Read(own, own) : null);

    /// <summary>For a client: the key of <c>--key-file</c> where that is given.</summary>
    public static ClusterKey? ReadOrFindKnown(string? file) => file is null ? FindKnown() : Read(file, $"--key-file {file}");

    /// <summary>The key that a user has for a label in a folder; made when it is not there.</summary>
    internal static ClusterKey OwnOf(string folder, string cluster)
    {
        var file = OwnFile(folder, cluster);
        try
        {
            if (!System.IO.File.Exists(file)) Make(file);
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
        {
            throw new CliFailure($"cannot write a key to {file}: {unwritable.Message}. Pass one with --key-file", 2);
        }
        return Read(file, file);
    }

    static string OwnFile(string folder, string cluster) => Path.Combine(folder, $"{Uri.EscapeDataString(cluster)}.key");

    public static ClusterKey? OfEnvironment() => Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } text
        ? new ClusterKey(Parse(text, $"${Variable}"), null)
        : null;

    /// <summary>Of nodes that start at once, one makes the key, and all have it.</summary>
    static void Make(string file)
    {
        OwnerOnly.CreateFolder(Path.GetDirectoryName(file)!);
        var mine = $"{file}.{Environment.ProcessId}";
        OwnerOnly.Write(mine, Keyring.Generate().Reveal());
        try
        {
            System.IO.File.Move(mine, file, overwrite: false);
        }
        catch (IOException) when (System.IO.File.Exists(file))
        {
            System.IO.File.Delete(mine);
        }
    }

    /// <exception cref="CliFailure">It cannot be read, or others can read it too.</exception>
    public static ClusterKey Read(string file, string source) =>
        new(Parse(SecretFile.ReadAll(file, source, "the key gives full access to the cluster"), source), file);

    /// <summary>Puts another ring into the file of the key, whole or not at all.</summary>
    public static void Write(string file, Keyring keyring) => SecretFile.Replace(file, $"{keyring.Reveal()}\n");

    public static Keyring Parse(string text, string source) =>
        Keyring.TryParse(text.Trim().TrimStart('\uFEFF'), out var keyring, out var error)
            ? keyring
            : throw new CliFailure($"{source}: {error}", 2);
}
