namespace Gossip.Cli.Setup;

/// <summary>Where an installed node keeps its files: the system's directories for root, the XDG directories for other users.</summary>
sealed record NodePaths(string Config, string DefaultData, string Log)
{
    public static readonly NodePaths Machine = new("/etc/gossip", "/var/lib/gossip", "/var/log/gossip.log");

    public static NodePaths Current
    {
        get
        {
            // On Windows any user could create \etc\gossip, and put a key there.
            if (Environment.IsPrivilegedProcess && !OperatingSystem.IsWindows()) return Machine;
            var share = Path.Combine(Special(Environment.SpecialFolder.LocalApplicationData), "gossip");
            var config = Path.Combine(Special(Environment.SpecialFolder.ApplicationData), "gossip", "node");
            return new NodePaths(config, Path.Combine(share, "data"), Path.Combine(share, "gossip.log"));
        }
    }

    public string KeyFile => Path.Combine(Config, "cluster.key");

    public string SettingsFile => Path.Combine(Config, "node.json");

    /// <summary>While this file exists in a data directory, its node leaves the cluster when it is stopped.</summary>
    public static string LeaveMarker(string data) => Path.Combine(data, "leave-on-stop");

    static string Special(Environment.SpecialFolder folder) =>
        Environment.GetFolderPath(folder, Environment.SpecialFolderOption.DoNotVerify);
}
