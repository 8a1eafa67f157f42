using Gossip.Core.Templates;
using Gossip.Runtimes.Oci;

namespace Gossip.Cli.Verbs;

enum OciUse
{
    Off,
    On,

    /// <summary>It has pods, which an engine that was installed since would have replaced.</summary>
    Kept,
}

/// <summary>What <c>--oci</c> makes of a node's runtimes.</summary>
static class OciOption
{
    public const string KeptWarning =
        "Docker is installed, but this node keeps the OCI runtime, because that has pods. To switch, drain the node and restart it";

    /// <summary>Call it after the engines were added. If the runtime cannot run here, the node's condition says why.</summary>
    /// <param name="isEngineDetected">No option names an engine, so the user has not asked for a switch.</param>
    public static OciUse Apply(string value, GossipOptions options, bool hasEngine, bool isEngineDetected)
    {
        if (options.IsWitness) return OciUse.Off;
        var mayKeep = value != "off" && hasEngine && isEngineDetected;
        var classes = mayKeep && options.DataFolder is { } data ? OciRuntime.ClassesOfPods(data) : [];
        if (classes.Contains(RuntimeNames.Containers))
        {
            options.Runtimes.Insert(0, OciRuntime.OnThisMachine); // The first runtime with a class serves it.
            return OciUse.Kept;
        }
        var use = value == "on" || (value == "auto" && !hasEngine) ? OciUse.On : classes.Count > 0 ? OciUse.Kept : OciUse.Off;
        options.Runtimes.Add(use == OciUse.Off ? OciRuntime.Off : OciRuntime.OnThisMachine);
        return use;
    }
}
