using System.Net;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Core.KindPods;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Formats;
using Gossip.Formats.Compose.Mapping;
using Gossip.Formats.Units;
using Gossip.Kubernetes.Api.Pods;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Cli.Services;

/// <summary>What the name after <c>gossip logs</c> or <c>gossip exec</c> means: one pod, or a service with its replicas.</summary>
/// <param name="Service">Null for a pod.</param>
sealed record PodTarget(string Namespace, string Name, Workload? Service)
{
    /// <param name="text">A pod's or a service's name, <c>KIND/NAME</c>, or a host app's <c>KIND/ID</c>. A pod wins.</param>
    /// <param name="namespace">Null for the default one. What is not there is then looked for in all the others.</param>
    /// <exception cref="CliFailure">Nothing has this name, or several things have.</exception>
    public static async Task<PodTarget> FindAsync(NodeClient node, string text, string? @namespace, CancellationToken cancel)
    {
        var home = @namespace ?? ObjectMeta.DefaultNamespace;
        var (word, name) = text.Split('/', 2) is [var prefix, var rest] ? (prefix, rest) : (null, text);
        var kind = word is null ? null : KindOf(word);
        if (word is not null && kind is null)
            return await FindByIdAsync(node, word, name, cancel)
                ?? throw new CliFailure($"'{word}' is not a kind with pods, such as deployment, statefulset, daemonset, job or service, "
                    + $"and no host app's pod of that kind has the id '{name}'", 2);
        if (kind is null or "Pod" && await MayBePodAsync(node, home, name, @namespace is not null, cancel)) return new(home, name, null);

        var reader = new WorkloadReader(node);
        var found = await SearchAsync(reader, [home], kind, name, cancel);
        if (found.Count == 0 && @namespace is null) found = await SearchAsync(reader, await reader.ScopesAsync(cancel), kind, name, cancel);
        if (found.Count == 0 && word is not null && await FindByIdAsync(node, word, name, cancel) is { } started) return started;
        if (found.Count == 0)
            throw new CliFailure($"{ServedKinds.Of(kind ?? "Pod")!.Plural} \"{name}\" not found"
                + $"{(kind is null ? ", and no service has that name" : "")}{(@namespace is null ? "" : $" in the namespace {home}")}. "
                + "'gossip ps' lists the services");
        if (found.Count > 1)
            throw new CliFailure($"'{text}' is ambiguous. Choose one of these:", 2, found.Select(each => $"-n {each.Namespace} {each}"));
        if (found[0].Namespace != home) Output.Note($"using {found[0]} in the namespace {found[0].Namespace}");
        return new(found[0].Namespace, found[0].Name, found[0].Kind == "Pod" ? null : found[0]);
    }

    /// <summary>The pod itself, or the first replica that runs: a ready one if there is any. It wakes a service that sleeps.</summary>
    public async Task<string> OnePodAsync(NodeClient node, CancellationToken cancel)
    {
        if (Service is null) return Name;
        var maySleep = Service.Sleep is { Reason: not SleepStatus.CannotSleep } || Service.Kind == "Service";
        var failure = maySleep ? await new SleeperClient(node, Namespace, Service.Kind, Name).WakeAsync(cancel) : null;
        var pods = (await new WorkloadReader(node).PodsOfAsync(Service, cancel)).Select(pod => new Replica(pod));
        return pods.Where(pod => pod.IsRunning).OrderBy(pod => pod.IsEnding).ThenByDescending(pod => pod.IsReady).FirstOrDefault()?.Name
            ?? throw (failure is null
                ? Service.NoPod($"{Service} has no running pod")
                : new CliFailure($"{Service} did not wake: {failure}. 'gossip ps -n {Namespace}' shows its state"));
    }

    /// <summary>The container that the user named, or else that of a Compose service which shares its pod. Null for the default.</summary>
    public async Task<string?> ContainerAsync(NodeClient node, string? named, CancellationToken cancel)
    {
        if (named is not null || Service is null) return named;
        var pods = await new WorkloadReader(node).PodsOfAsync(Service, cancel);
        return pods.Any(pod => ContainerAnnotations.Split(pod.Annotation(SharedPods.ServicesKey)).Contains(Name)) ? Name : null;
    }

    /// <summary>The pod itself, or the replica that needs explaining most: one that is not ready, if there is any.</summary>
    public async Task<string> WorstPodAsync(NodeClient node, CancellationToken cancel) => Service is null ? Name
        : (await new WorkloadReader(node).PodsOfAsync(Service, cancel)).Select(pod => new Replica(pod))
            .OrderBy(pod => pod.IsEnding).ThenBy(pod => pod.IsReady).FirstOrDefault()?.Name
            ?? throw Service.NoPod($"{Service} has no pod");

    static async Task<PodTarget?> FindByIdAsync(NodeClient node, string kind, string id, CancellationToken cancel)
    {
        var name = PodIds.NameOf(kind, id);
        using var response = NameGrammar.IsDnsName(name.Name) ? await GetPodAsync(node, name.Namespace, name.Name, cancel) : null;
        if (response is null or { StatusCode: HttpStatusCode.NotFound or HttpStatusCode.Forbidden }) return null;
        return new(name.Namespace, Workload.NameOf(await NodeClient.ReadAsync(response, cancel)), null);
    }

    static async Task<HttpResponseMessage> GetPodAsync(NodeClient node, string @namespace, string name, CancellationToken cancel)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"api/v1/namespaces/{Uri.EscapeDataString(@namespace)}/pods/{name}");
        request.Headers.Add(ReplacedPods.CommandHeader, "gossip exec"); // so that the name of a replaced pod is found
        return await node.SendAsync(request, cancel);
    }

    /// <summary>A user may be allowed to read a pod's log, and not the pod.</summary>
    static async Task<bool> MayBePodAsync(
        NodeClient node, string @namespace, string name, bool isNamespaceGiven, CancellationToken cancel)
    {
        if (!NameGrammar.IsDnsName(name)) return false;
        using var response = await GetPodAsync(node, @namespace, name, cancel);
        if (response.StatusCode != HttpStatusCode.Forbidden) return response.StatusCode != HttpStatusCode.NotFound;
        // A user whose rights are all in other namespaces means one of those.
        return isNamespaceGiven || await new WorkloadReader(node).OwnNamespacesAsync(cancel) is not [_, ..] own || own.Contains(@namespace);
    }

    /// <summary>A Service counts only if no workload has the name, since a workload's own Service usually has it too.</summary>
    static async Task<List<Workload>> SearchAsync(
        WorkloadReader reader, string[] scopes, string? kind, string name, CancellationToken cancel)
    {
        string[][] rounds = kind is null ? [["Pod"], WorkloadReader.Kinds, ["Service"]] : [[kind]];
        List<Workload> found = [];
        foreach (var kinds in rounds)
            foreach (var spelling in kinds is ["Pod"] ? Spellings(name).Where(each => each == name) : Spellings(name))
            {
                foreach (var scope in scopes)
                    foreach (var each in kinds) found.AddRange(await reader.NamedAsync(each, scope, spelling, cancel));
                if (found.Count > 0) return found;
            }
        return found;
    }

    /// <summary>The name itself, and the names of the objects that a unit and a Compose service of this name become.</summary>
    public static IEnumerable<string> Spellings(string name) =>
        new[] { name, UnitName.ParseLoosely(name)?.ObjectName, Target.ServiceNameOf(name) }
            .OfType<string>().Where(each => NameGrammar.IsDnsName(each)).Distinct();

    static string? KindOf(string word) =>
        WorkloadReader.Kinds.Append("Service").Append("Pod").FirstOrDefault(kind => ServedKinds.Of(kind) is { } served
            && new[] { kind, served.Plural, served.ShortName }.Contains(word.Split('.')[0], StringComparer.OrdinalIgnoreCase));
}
