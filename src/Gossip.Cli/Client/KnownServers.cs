using System.Security.Cryptography;
using System.Text;

namespace Gossip.Cli.Client;

/// <summary>
/// The other nodes of a server's cluster, as it last listed them, in the user's cache directory. They are only hints: a server gets
/// credentials after it has shown a certificate of the cluster.
/// </summary>
sealed class KnownServers(Uri server, ApiCredentials credentials)
{
    /// <summary>Per server as well as per authority, because clusters may share a key.</summary>
    readonly string file = Path.Combine(Directory, Convert.ToHexStringLower(
        SHA256.HashData([.. Encoding.UTF8.GetBytes(server.AbsoluteUri), .. credentials.Roots[0].GetPublicKey()]).AsSpan(0, 16)));

    static string Directory => Path.Combine(
        Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } named ? named
        : OperatingSystem.IsWindows() ? Special(Environment.SpecialFolder.LocalApplicationData)
        : Path.Combine(Special(Environment.SpecialFolder.UserProfile), ".cache"),
        "gossip", "servers");

    public string[] Urls { get => field ??= Read(); private set; }

    public void Remember(string[] urls)
    {
        if (urls.SequenceEqual(Urls)) return;
        Urls = urls;
        try
        {
            OwnerOnly.CreateFolder(Directory);
            var beside = $"{file}.{Environment.ProcessId}";
            OwnerOnly.Write(beside, string.Join('\n', urls));
            File.Move(beside, file, overwrite: true);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Without a writable home directory, only this command knows the other nodes.
        }
    }

    string[] Read()
    {
        try
        {
            return File.ReadAllLines(file);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    static string Special(Environment.SpecialFolder folder) =>
        Environment.GetFolderPath(folder, Environment.SpecialFolderOption.DoNotVerify);
}
