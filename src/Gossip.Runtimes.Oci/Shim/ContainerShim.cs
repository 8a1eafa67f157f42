using System.Runtime.InteropServices;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Oci.Shim;

/// <summary>Installs the program that waits for a container in runc's place; see <c>shim-amd64.s</c>. Thread-safe.</summary>
/// <param name="warn">Takes the reason why it cannot run here.</param>
sealed class ContainerShim(string directory, Action<string> warn)
{
    public const string Name = "gossip-shim";

    const int OwnerExecutes = 0b111_000_000; // 700
    const int MaxTrials = 5;

    // Like runc, this leaves a child behind. The child outlives the shell, which would otherwise reap it.
    const string Trial = """(while [ -d /proc/$$ ]; do :; done) & echo $! >"$0" """;

    static readonly TimeSpan TrialInterval = TimeSpan.FromMilliseconds(50);

    readonly Lock gate = new();
    Task<string?>? installed;

    /// <summary>Its path; null if it cannot run here, as from a file system that is mounted <c>noexec</c>.</summary>
    /// <exception cref="IOException">It cannot be written now. The next call tries again.</exception>
    public Task<string?> FindAsync()
    {
        lock (gate)
        {
            if (installed is null or { IsFaulted: true }) installed = InstallAsync();
            return installed;
        }
    }

    /// <summary>Null for an architecture that it is not built for.</summary>
    public static Stream? Open(Architecture architecture) => architecture switch
    {
        Architecture.X64 => typeof(ContainerShim).Assembly.GetManifestResourceStream("shim-amd64"),
        Architecture.Arm64 => typeof(ContainerShim).Assembly.GetManifestResourceStream("shim-arm64"),
        _ => null,
    };

    async Task<string?> InstallAsync()
    {
        using var program = Open(RuntimeInformation.OSArchitecture);
        if (program is null) return null;
        var path = Path.Combine(directory, Name);
        // Containers of the node's last run are executing the old file, so it is replaced and not overwritten.
        using (var file = File.Create($"{path}.new")) await program.CopyToAsync(file).ConfigureAwait(false);
        VolumeCalls.Chmod($"{path}.new", OwnerExecutes);
        File.Move($"{path}.new", path, overwrite: true);

        var problem = await TryAsync(path).ConfigureAwait(false);
        // A process that another thread forked during the write keeps the file busy (ETXTBSY) until it calls exec.
        for (var trial = 1; problem.Length > 0 && trial < MaxTrials; trial++)
        {
            await Task.Delay(TrialInterval).ConfigureAwait(false);
            problem = await TryAsync(path).ConfigureAwait(false);
        }
        if (problem.Length == 0) return path;
        warn($"each container needs 3 MB more, because {path} cannot run: {problem}. Allow programs there, and restart the node.");
        return null;
    }

    static async Task<string> TryAsync(string path)
    {
        var pidFile = $"{path}.pid";
        var problem = await IsolationTools.RunAsync([path, pidFile, ContainerShell.ShellPath, "-c", Trial, pidFile], "")
            .ConfigureAwait(false);
        File.Delete(pidFile);
        return problem;
    }
}
