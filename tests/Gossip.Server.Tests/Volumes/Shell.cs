using System.Diagnostics;

namespace Gossip.Volumes.Tests;

/// <summary>A temporary directory, in which the system's own programs make and compare files.</summary>
sealed class Shell : IDisposable
{
    public string Root { get; } = Directory.CreateTempSubdirectory("gossip-volumes-").FullName;

    public string this[string name] => Path.Combine(Root, name);

    public string Run(string script)
    {
        TestSystem.RequireLinux("GNU's tools");
        var start = new ProcessStartInfo("sh", ["-ec", script]) { WorkingDirectory = Root, RedirectStandardOutput = true };
        using var shell = Process.Start(start)!;
        var output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        Assert.True(shell.ExitCode == 0, $"failed: {script}\n{output}");
        return output;
    }

    /// <summary>Each entry with its type, mode, owner, links and content.</summary>
    /// <param name="time">How find(1) is to print the time of modification.</param>
    public string Describe(string directory, string time = "%T@") => Run($$"""
        cd '{{directory}}'
        find . -printf '%p %y %m %U:%G {{time}} %l\n' ! -type d -printf '%p %n %s\n' | LC_ALL=C sort
        find . -type f -exec cksum {} + | LC_ALL=C sort
        """);

    public void Dispose()
    {
        if (OperatingSystem.IsLinux()) Run($"chmod -R u+rwX .; rm -rf '{Root}'");
        else Directory.Delete(Root, recursive: true);
    }
}
