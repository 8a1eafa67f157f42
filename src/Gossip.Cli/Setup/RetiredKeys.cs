namespace Gossip.Cli.Setup;

/// <summary>
/// The ids of the keys that rotations have revoked, in a file beside the key. A node that a rotation excluded still has the cluster's
/// id, so only this tells its old key from a new one.
/// </summary>
static class RetiredKeys
{
    public static string FileOf(string keyFile) => Path.ChangeExtension(keyFile, "retired");

    public static void Record(string keyFile, Keyring before, Keyring next)
    {
        string[] dropped = [.. before.Ids.Except(next.Ids)];
        if (dropped.Length > 0) File.AppendAllLines(FileOf(keyFile), dropped);
    }

    public static bool Contain(string keyFile, Keyring key) =>
        File.Exists(FileOf(keyFile)) && File.ReadLines(FileOf(keyFile)).Contains(key.Ids[0]);
}
