using System.Collections.Immutable;

namespace Gossip.Runtimes.Docker;

/// <param name="IsFatal">No container can run. Otherwise pods run, but something that a manifest can request has no effect.</param>
sealed record EngineProblem(bool IsFatal, string Problem, string Fix);

/// <param name="Name"><c>Docker</c> or <c>Podman</c>. Empty, like the versions, if the engine cannot be used.</param>
sealed record EngineReport(string Name, string Version, string ApiVersion, ImmutableArray<EngineProblem> Problems);

/// <summary>Checks a container engine without starting a node. It changes nothing.</summary>
static class EngineCheck
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public static async Task<EngineReport> RunAsync(Uri endpoint, CancellationToken cancel)
    {
        using var engine = new Engine(endpoint);
        try
        {
            var version = await Engine.WithTimeoutAsync(engine.VersionAsync, Timeout, null, cancel).ConfigureAwait(false);
            var info = await Engine.WithTimeoutAsync(engine.InfoAsync, Timeout, null, cancel).ConfigureAwait(false);
            return new EngineReport(version.Name, version.Release, version.Api.ToString(), [.. ProblemsOf(version, info)]);
        }
        catch (EngineFault error)
        {
            var fix = error.IsSilence
                ? "Start the engine (systemctl start docker, or systemctl start podman.socket), and run as a user who may open its socket."
                : "Use a supported engine, or pass --docker none to run without one.";
            return new EngineReport("", "", "", [new EngineProblem(true, $"cannot use {endpoint}: {error.Message}", fix)]);
        }
    }

    static IEnumerable<EngineProblem> ProblemsOf(EngineVersion version, EngineJson info)
    {
        if (info["OSType"].Text is not ("" or "linux") and var system)
            yield return new EngineProblem(true, $"the engine runs {system} containers", "Switch it to Linux containers.");
        if (version.Architecture is not ("amd64" or "x86_64" or "arm64" or "aarch64"))
            yield return new EngineProblem(true, $"the architecture {version.Architecture} is not supported", "Use amd64 or arm64.");
        if (info["SecurityOptions"].Has("name=rootless"))
            yield return new EngineProblem(
                false, "the engine is rootless, so its pods cannot be reached at their addresses", "Use an engine that runs as root.");
        if (version.IsPodman) yield break; // it fills in the remaining fields from cgroup v1 only, or not at all
        if (!info["MemoryLimit"].IsTrue)
            yield return new EngineProblem(
                false, "the engine cannot enforce memory limits", "Add cgroup_enable=memory to the kernel command line and reboot.");
        if (!info["CpuCfsQuota"].IsTrue)
            yield return new EngineProblem(false, "the engine cannot enforce CPU limits", "Use a kernel with CONFIG_CFS_BANDWIDTH.");
        if (!info["PidsLimit"].IsTrue)
            yield return new EngineProblem(false, "the engine cannot limit processes", "Use a kernel with CONFIG_CGROUP_PIDS.");
        if (!info["LiveRestoreEnabled"].IsTrue)
            yield return new EngineProblem(
                false, "restarting Docker stops all its containers",
                "Set \"live-restore\": true in /etc/docker/daemon.json, then run systemctl reload docker.");
    }
}
