using System.Diagnostics;

namespace Gossip.Bench.Peers.Machines;

/// <summary>A running script that is built on <c>machines.sh</c>. Disposing of it ends its machines and deletes their files.</summary>
sealed class MachineScript : IAsyncDisposable
{
    const string Ready = "ready";

    static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(10);

    readonly DirectoryInfo state = Directory.CreateTempSubdirectory("gossip-bench-");
    readonly string name;
    readonly Process script;

    public MachineScript(string name, params string[] args)
    {
        this.name = name;
        var start = new ProcessStartInfo("bash", [Path.Combine(AppContext.BaseDirectory, name), .. args])
        {
            WorkingDirectory = state.FullName,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        start.Environment.Clear(); // no proxies
        script = Process.Start(start)!;
    }

    /// <summary>A machine off the bridge does not even refuse a connection.</summary>
    public static async Task PlugAsync(int machine, bool isIn)
    {
        using var ip = Process.Start("ip", ["link", "set", $"port{machine}", isIn ? "up" : "down"]);
        await ip.WaitForExitAsync();
    }

    /// <returns>The rest of the script's first line.</returns>
    public async Task<string> UntilReadyAsync()
    {
        var line = await script.StandardOutput.ReadLineAsync().WaitAsync(MaxWait) ?? "";
        if (!line.StartsWith(Ready, StringComparison.Ordinal)) throw new IOException($"{name} did not start: {line}");
        return line[Ready.Length..].Trim();
    }

    public string PathOf(string file) => Path.Combine(state.FullName, file);

    /// <summary>What a program has written that the script began with <c>start NAME</c>.</summary>
    public string[] ReadLog(string program) => File.ReadAllLines(Path.Combine(state.FullName, $"{program}.log"));

    public async ValueTask DisposeAsync()
    {
        script.StandardInput.Close();
        await script.WaitForExitAsync();
        script.Dispose();
        state.Delete(recursive: true);
    }
}
