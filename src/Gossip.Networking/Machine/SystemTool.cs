using System.ComponentModel;
using System.Diagnostics;

namespace Gossip.Networking.Machine;

/// <summary>An installed network program, whose failures are returned as text.</summary>
/// <param name="path">Where it is.</param>
sealed class SystemTool(string path)
{
    public string Program => path;

    /// <summary>A large rule set loads slowly, and iptables waits for other programs' locks.</summary>
    TimeSpan Timeout => TimeSpan.FromMinutes(Path.GetFileName(path) is "nft" or "iptables" ? 10 : 2);

    /// <summary>Null when the machine does not have it.</summary>
    public static SystemTool? Find(string name) => InstalledPrograms.Find(name) is { } path ? new SystemTool(path) : null;

    /// <summary>Starts it for a conversation. Its complaints come in order with its output, and it has no home to write to.</summary>
    public Process Open(string word) => Process.Start(new ProcessStartInfo("/bin/sh", ["-c", "exec \"$@\" 2>&1", "sh", path, word])
    {
        RedirectStandardInput = true, RedirectStandardOutput = true, Environment = { ["HOME"] = "/dev/null" },
    })!;

    /// <returns>What it wrote, and what it complained of: empty when all went well.</returns>
    public async Task<(string Output, string Problem)> RunAsync(IEnumerable<string> words, string input = "")
    {
        try
        {
            var result = await ProgramRunner.RunAsync(new ProcessStartInfo(path, words), Timeout, input).ConfigureAwait(false);
            return (result.Output, result.Problem);
        }
        catch (Exception fault) when (fault is IOException or Win32Exception)
        {
            return ("", fault.Message);
        }
    }
}
