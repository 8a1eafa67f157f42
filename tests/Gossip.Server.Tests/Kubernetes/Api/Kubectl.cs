using System.Diagnostics;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>The real kubectl against one server, with a cache and a config of its own in a folder that goes with it.</summary>
sealed class Kubectl(Uri server, string program = "kubectl") : IDisposable
{
    public const string Absent = "kubectl is not on the PATH";

    public static bool IsThere { get; } = Has("kubectl");

    /// <summary>Whether a program is on the PATH.</summary>
    public static bool Has(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
        .Any(folder => folder.Length > 0 && File.Exists(Path.Combine(folder, program)));

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-kubectl-");

    /// <summary>Whom the next call asks.</summary>
    public Uri Server { get; set; } = server;

    /// <summary>Where it works, and a place for its files.</summary>
    public string Folder => folder.FullName;

    public sealed record Result(int Code, string Out, string Error);

    public async Task<Result> RunAsync(string arguments, string? input = null, (string Name, string Value) environment = default)
    {
        using var process = Start(arguments, environment);
        await process.StandardInput.WriteAsync(input ?? "");
        process.StandardInput.Close();
        var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        try
        {
            await process.WaitForExitAsync(patience.Token);
        }
        finally
        {
            if (!process.HasExited) process.Kill(entireProcessTree: true);
        }
        return new Result(process.ExitCode, await output, await error);
    }

    /// <summary>Starts it, for what does not end by itself. Whoever does ends it.</summary>
    public Process Start(string arguments, (string Name, string Value) environment = default)
    {
        var start = new ProcessStartInfo(program, $"--server {Server} --cache-dir {Folder}/cache {arguments}")
        {
            WorkingDirectory = Folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["KUBECONFIG"] = Path.Combine(Folder, "config");
        start.Environment["HOME"] = Folder;
        if (environment.Name is { } name) start.Environment[name] = environment.Value;
        return TestProcess.Start(start)!;
    }

    /// <summary>What it printed; fails the test when it failed.</summary>
    public async Task<string> OkAsync(string arguments, string? input = null, (string Name, string Value) environment = default)
    {
        var result = await RunAsync(arguments, input, environment);
        Assert.True(result.Code == 0, $"{program} {arguments}: exit {result.Code}\n{result.Error}\n{result.Out}");
        return result.Out;
    }

    public void Dispose() => folder.Delete(recursive: true);
}
