using Gossip.Cli.Display;
using Gossip.Node.Store;
using Gossip.Node.Transport;

namespace Gossip.Cli.Setup;

/// <summary>Gives the cluster's new key to a node that was away while it was rotated. The node keeps its data.</summary>
static class MissedRotation
{
    /// <summary>The seeds have had several seconds to respond, so a key that is piped in has arrived.</summary>
    static readonly TimeSpan InputTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Input is read only if the installed key does not work, because a script may leave it open and write nothing.</summary>
    /// <param name="search">With the installed key.</param>
    /// <returns>Null if the user has given no other key.</returns>
    public static async Task<KeyInput?> ReadKeyAsync(SeedSearch search, TransportKind transport, CancellationToken cancel)
    {
        if (search.Accepted.Length > 0) return null;
        if (search.IsKeyRejected)
        {
            if (!Console.IsInputRedirected) Output.Note("the seed rejects this node's key, as it does after a key rotation");
            return await KeyInput.TryReadInputAsync(cancel);
        }
        // With Lidgren, a seed that has another key does not respond.
        if (transport != TransportKind.Lidgren || !Console.IsInputRedirected) return null;
        var reading = KeyInput.TryReadInputAsync(cancel);
        return await Task.WhenAny(reading, Task.Delay(InputTimeout, cancel)) == reading ? await reading : null;
    }

    /// <summary>Whether the key that a seed has accepted is to replace the installed one.</summary>
    /// <exception cref="CliFailure">It is the key of another cluster, which the node would merge with its own.</exception>
    public static async Task<bool> IsNeededAsync(
        SeedSearch search, RunFlags flags, InstalledNode before, NodePaths paths, CancellationToken cancel)
    {
        if (KeyInput.Installed(paths) is not { } installed || installed.Keyring.Ids.SequenceEqual(search.Key.Keyring.Ids)) return false;
        // A node that missed only the end of a rotation has the new key too, but does not use it.
        if (search.Key.IsRelatedTo(installed) && (await SeedSearch.RunAsync(flags, installed, cancel)).Accepted.Length > 0) return false;
        if (RetiredKeys.Contain(paths.KeyFile, search.Key.Keyring))
            throw new CliFailure(
                $"a rotation has revoked the key from {search.Key.Source}, and seed {search.Accepted[0].Seed} still has it. "
                + "Run 'gossip join' with the new key on that machine instead");
        if (!DataDirectory.HasStore(before.Data)) return true;
        var seed = search.Accepted[0];
        var list = await seed.ListAsync(cancel) ?? throw new CliFailure(
            $"seed {seed.Seed} accepts the key, but cannot reach this machine. Open its gossip port for {flags.Transport.Protocols()}");
        if (list.Origin.Cluster == ClusterOf(before, search.Key.Keyring.Then(installed.Keyring))) return true;
        throw new CliFailure(
            $"the key from {search.Key.Source} and seed {seed.Seed} belong to another cluster than node {before.Name}", 1,
            SeedSearch.OtherClusterAdvice(before, paths));
    }

    /// <summary>
    /// The node must be stopped. It never runs with both keys, or it would let in those whom the rotation has excluded. If this is
    /// interrupted, the same command completes it.
    /// </summary>
    public static void Install(KeyInput key, InstalledNode node, NodePaths paths)
    {
        var old = KeyInput.Installed(paths)!.Keyring;
        using (var seal = FolderSeal.Find(node.Data, key.Keyring.Then(old))) seal?.Use(key.Keyring);
        ClusterKey.Write(paths.KeyFile, key.Keyring);
        RetiredKeys.Record(paths.KeyFile, old, key.Keyring);
        Output.Note($"{paths.KeyFile} now holds the cluster's new key");
    }

    static ulong ClusterOf(InstalledNode node, Keyring keys)
    {
        try
        {
            return FolderCheck.ClusterOf(node.Data, keys);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CliFailure($"cannot read {node.Data}: {error.Message}");
        }
    }
}
