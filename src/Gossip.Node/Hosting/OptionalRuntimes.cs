using System.Diagnostics.CodeAnalysis;
using Gossip.Core.Ports;
using Gossip.Core.Templates;

namespace Gossip.Node;

/// <summary>
/// Creates the runtimes that <see cref="GossipOptions.RunProcesses"/>, <see cref="GossipOptions.Docker"/> and
/// <see cref="GossipOptions.Podman"/> turn on. They are looked up by name, so that an app which sets none of them needs neither package.
/// </summary>
static class OptionalRuntimes
{
    const string ProcessesPackage = "Gossip.Runtimes.Processes", DockerPackage = "Gossip.Runtimes.Docker";

    // The trimmer follows constant type names, and keeps the methods when the app references the package.
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicMethods)]
    static Type? ProcessRuntime => Type.GetType("Gossip.ProcessRuntime, Gossip.Runtimes.Processes");

    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicMethods)]
    static Type? DockerRuntime => Type.GetType("Gossip.DockerRuntime, Gossip.Runtimes.Docker");

    /// <summary>One error for each option whose package the app does not reference, or whose address is no engine's.</summary>
    public static IEnumerable<string> Errors(GossipOptions options)
    {
        if (options.RunProcesses && ProcessRuntime is null) yield return Missing(nameof(options.RunProcesses), ProcessesPackage);
        if (options.Docker is not null && DockerRuntime is null) yield return Missing(nameof(options.Docker), DockerPackage);
        if (options.Podman is not null && DockerRuntime is null) yield return Missing(nameof(options.Podman), DockerPackage);
        if (options.Docker is { } docker && !IsEngine(docker)) yield return NoEngine(nameof(options.Docker), docker);
        if (options.Podman is { } podman && !IsEngine(podman)) yield return NoEngine(nameof(options.Podman), podman);
    }

    /// <summary>Adds each runtime that is turned on, unless the list has it already: two of a kind would adopt the same pods.</summary>
    public static void AddTo(List<IPodRuntime> runtimes, GossipOptions options, RuntimeFacts facts)
    {
        if (options.Docker is { } docker) Add(RuntimeNames.Docker, Factory(DockerRuntime!, "At", docker));
        if (options.Podman is { } podman) Add(RuntimeNames.Podman, Factory(DockerRuntime!, "AtPodman", podman));
        if (options.RunProcesses) Add(RuntimeNames.Process, Factory(ProcessRuntime!, "OnThisMachine", Type.Missing));
        if (options.Sandbox is null) // A test cluster must not start real programs.
            foreach (var program in options.Workloads.Values.Select(workload => workload.Program).DistinctBy(one => one?.RuntimeClass))
                if (program is not null) Add(program.RuntimeClass, program.DefaultRuntime);

        void Add(string name, Func<RuntimeFacts, IPodRuntime?> create)
        {
            if (!runtimes.Exists(other => other.Classes.Contains(name)) && create(facts) is { } runtime) runtimes.Add(runtime);
        }
    }

    // On Linux, a bare path parses as a file:// URL.
    static bool IsEngine(Uri address) => address is { IsAbsoluteUri: true, IsFile: false };

    static string NoEngine(string option, Uri address) =>
        $"{option}: '{address.OriginalString}' is not an engine's address, such as unix:///var/run/docker.sock or tcp://10.0.0.7:2375";

    static string Missing(string option, string package) => $"{option}: needs the package {package}. Run: dotnet add package {package}";

    static Func<RuntimeFacts, IPodRuntime?> Factory(
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicMethods)] Type runtime, string method, object argument) =>
        (Func<RuntimeFacts, IPodRuntime?>)runtime.GetMethod(method)!.Invoke(null, [argument])!;
}
