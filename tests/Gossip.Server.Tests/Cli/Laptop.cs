using Gossip.Cli.Client;
using Gossip.Node.Sealing;

namespace Gossip.Cli.Tests;

/// <summary>While it lasts, the CLI has a kubeconfig, a cache and local keys of its own.</summary>
sealed class Laptop : IDisposable
{
    readonly DirectoryInfo home = Directory.CreateTempSubdirectory("gossip-laptop-");
    readonly Dictionary<string, string?> before = [];

    public Laptop()
    {
        foreach (var name in (string[])["KUBECONFIG", "XDG_CACHE_HOME", "XDG_CONFIG_HOME"])
        {
            before[name] = Environment.GetEnvironmentVariable(name);
            Environment.SetEnvironmentVariable(name, PathOf(name));
        }
    }

    public string KubeconfigFile => PathOf("KUBECONFIG");

    public string PathOf(string name) => Path.Combine(home.FullName, name);

    public void LogIn(string context, string server, Keyring key, string user) => Kubeconfig.Change(KubeconfigFile, all =>
        Kubeconfig.Put(Kubeconfig.Create(context, new Uri(server), key, user, [], DateTimeOffset.UtcNow, TimeSpan.FromDays(1)), all));

    public string Store(Keyring key)
    {
        var file = PathOf($"{key.Ids[0]}.key");
        ClusterKey.Write(file, key);
        return file;
    }

    public void Dispose()
    {
        foreach (var (name, value) in before) Environment.SetEnvironmentVariable(name, value);
        home.Delete(recursive: true);
    }
}
