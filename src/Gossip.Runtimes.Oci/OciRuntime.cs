using System.Net;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Network;

namespace Gossip.Runtimes.Oci;

/// <summary>Creates the runtime that runs pods from images on runc and overlayfs. See <c>docs/reference/runtimes.md</c>.</summary>
static class OciRuntime
{
    /// <summary>The type of the node's condition, which it has only while something is wrong.</summary>
    public const string Condition = "OciRuntime";

    /// <summary>False if it is plain, without a trial, that this machine cannot run it.</summary>
    public static bool MayRun => OciSupport.Missing(IsolationTools.Runc) is null;

    /// <summary>Null, with a log entry and a condition that say why, if this machine cannot run it.</summary>
    public static IPodRuntime? OnThisMachine(RuntimeFacts facts) => TryCreate(facts, IsolationTools.Runc);

    /// <summary>For a node that does not use it: stops the pods that it ran before, which nothing would watch.</summary>
    public static IPodRuntime? Off(RuntimeFacts facts)
    {
        if (Environment.IsPrivilegedProcess && ContainerShell.Obstacle() is null)
            LeftoverPods.Stop(OptionsOf(facts, IsolationTools.Runc), plain => Create(plain, images: null));
        return null;
    }

    /// <summary>The runtime classes of the pods that an earlier run left in a data directory, except those that have ended.</summary>
    public static HashSet<string> ClassesOfPods(string data)
    {
        HashSet<string> classes = [];
        try
        {
            foreach (var pod in Directory.GetDirectories(Path.Combine(data, RuntimeNames.Oci)).Select(path => new PodFolder(path)))
                if (!pod.Rests && pod.TryRead() is { } file) classes.Add(file.Launch.Template.RuntimeClass);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // It never ran here. Opening the store reports a data directory that is unusable.
        }
        return classes;
    }

    public static IPodRuntime? TryCreate(RuntimeFacts facts, string? runc, PodPolicy? policy = null)
    {
        var options = OptionsOf(facts, runc) with { Policy = policy ?? PodPolicy.Of(facts) };
        var mayRun = OciSupport.Missing(runc) is null;
        if (mayRun) OwnerOnly.CreateFolder(options.Folder);
        var problem = OciSupport.Check(facts.Folder, runc);
        try
        {
            if (problem is null)
            {
                var runtime = Create(options, facts.Images);
                if (ImageSelfTest.SupportOf(runc).LimitsProblem is { } limits)
                    facts.SetCondition(new NodeCondition("ProcessLimits", "False", "CgroupControllerMissing", limits));
                return runtime;
            }
        }
        catch (PlatformNotSupportedException error) // all that is left to object to is the directory's path
        {
            problem = new OciProblem("InvalidDataDirectory", error.Message.Replace($". {IsolationSupport.OptOut}", ""), "Choose another.");
        }
        facts.Note(new NodeNote(mayRun ? NoteLevel.Warning : NoteLevel.Information, "RuntimeMissing", RuntimeNames.Oci, problem.Message));
        facts.SetCondition(new NodeCondition(Condition, "False", problem.Reason, problem.Message) { MissingRuntime = RuntimeNames.Oci });
        return Off(facts);
    }

    static ProcessPodRuntime Create(ProcessRuntimeOptions options, IImageSource? images) =>
        new(options, context => new ImageDriver(context, images));

    static ProcessRuntimeOptions OptionsOf(RuntimeFacts facts, string? runc) =>
        new(Path.Combine(facts.Folder, RuntimeNames.Oci), facts.Node, facts.Note)
        {
            Isolation = ProcessIsolation.Namespaces,
            HostAddress = IPAddress.Parse(facts.Address.Host).ToString(),
            Runc = runc,
            SelfTest = ImageSelfTest.SupportOf,
            PublishesEverywhere = true,
            Addresses = PodAddresses.Of(facts),
        };
}
