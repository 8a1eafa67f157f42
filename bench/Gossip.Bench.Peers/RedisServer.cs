using System.ComponentModel;
using System.Diagnostics;
using Gossip.Cli.Demo;

namespace Gossip.Bench.Peers;

/// <summary>A Redis server on loopback with its defaults, so no command waits for the disk.</summary>
static class RedisServer
{
    /// <returns>The connection string.</returns>
    public static string Start(BenchRun run)
    {
        var port = FreePorts.Take();
        var server = Launch("--bind", "127.0.0.1", "--port", $"{port}", "--dir", run.NewDirectory());
        run.OnDispose(() =>
        {
            server.Kill();
            server.WaitForExit();
            server.Dispose();
        });
        while (server.StandardOutput.ReadLine() is { } line)
            if (line.Contains("Ready to accept connections", StringComparison.Ordinal)) return $"127.0.0.1:{port}";
        throw new IOException("redis-server exited before it was ready");
    }

    static Process Launch(params string[] args)
    {
        try
        {
            return Process.Start(new ProcessStartInfo("redis-server", args) { RedirectStandardOutput = true })!;
        }
        catch (Win32Exception missing)
        {
            throw new IOException("cannot run redis-server. Install Debian's redis-server", missing);
        }
    }
}
