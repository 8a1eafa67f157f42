using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Core.Primitives;
using Gossip.Formats;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Cli.Services;

/// <summary>A row of <c>gossip ps</c> that a command is to change.</summary>
/// <param name="IsNamed">The user named this service, and not only its application.</param>
sealed record SelectedService(Workload Workload, bool IsNamed)
{
    /// <summary>All its pods have exited with 0, as those of a Compose service without <c>restart</c> may.</summary>
    public bool HasFinished { get; init; }

    public ObjectName Name => new(Workload.Kind, Workload.Namespace, Workload.Name);

    public string Path =>
        $"{ServedKinds.Of(Name.Kind)!.CollectionPath(Uri.EscapeDataString(Name.Namespace))}/{Uri.EscapeDataString(Name.Name)}";

    /// <summary>What a wait for it needs.</summary>
    public Application ToApplication()
    {
        var application = new Application(FileFormats.Kubernetes, "", Name.Namespace);
        application.Add(ObjectMeta.New(ServedKinds.Of(Name.Kind)!.ApiVersion, Name.Kind, Name.Name), "", default);
        return application;
    }
}

/// <summary>Finds services by the names that <c>gossip ps</c> shows: SERVICE, APPLICATION, APPLICATION/SERVICE or KIND/NAME.</summary>
sealed class ServiceSelection(Workload[] all, ILookup<string?, JsonObject> podsByOwner)
{
    /// <param name="namespace">Null for all that the user may read.</param>
    public static async Task<ServiceSelection> ReadAsync(NodeClient node, string? @namespace, CancellationToken cancel)
    {
        var reader = new WorkloadReader(node);
        List<Workload> all = [];
        foreach (var scope in @namespace is null ? await reader.ScopesAsync(cancel) : [@namespace])
            foreach (var kind in WorkloadReader.Kinds.Append("Pod"))
                all.AddRange((await reader.ListAsync(kind, scope, cancel)).Select(root => new Workload(kind, root)));
        var pods = all.Where(one => one.Kind == "Pod").Select(pod => pod.Root).ToLookup(Workload.OwnerKeyOf);
        return new ServiceSelection([.. all.Where(one => !ServiceStatus.IsPartOfAnother(one.Root))], pods);
    }

    /// <summary>A service wins over an application of its name. <c>APPLICATION/</c> always means the application.</summary>
    /// <exception cref="CliFailure">Nothing has this name, or several things have.</exception>
    public SelectedService[] Find(string text)
    {
        var (owner, name) = text.Split('/', 2) is [var before, var after] ? (before, after) : (null, text);
        Workload[] services = name.Length == 0 ? [] : Array.FindAll(all, one => Is(name, one.Name) && (owner is null || IsIn(one, owner)));
        var application = owner is null ? name : name.Length == 0 ? owner : null;
        Workload[] members = application is null ? [] : Array.FindAll(all, one => Is(application, ApplicationOf(one)));
        var isInSeveral = services.Concat(members).DistinctBy(one => one.Namespace).Count() > 1;
        if (services.Length > 1 || isInSeveral)
            throw new CliFailure($"'{text}' is ambiguous. Choose one of these:", 2, services.Select(one => $"-n {one.Namespace} {one}")
                .Concat(members.Except(services).Select(one => $"-n {one.Namespace} {ApplicationOf(one)}/")).Distinct());
        if (services is [var only]) return [new(only, IsNamed: true)];
        return members.Length > 0
            ? [.. members.Select(one => new SelectedService(one, IsNamed: members.Length == 1) { HasFinished = HasFinished(one) })]
            : throw new CliFailure($"no application or service is named '{text}'. 'gossip ps' lists them");
    }

    bool HasFinished(Workload workload) =>
        workload.PodOwnerKeys([]).SelectMany(key => podsByOwner[key]).ToArray() is [_, ..] pods
        && pods.All(pod => new Replica(pod).ExitCode == 0);

    static string ApplicationOf(Workload workload) => workload.Root.Label(ObjectMeta.ApplicationName);

    static bool Is(string written, string name) => written.Length > 0 && PodTarget.Spellings(written).Contains(name);

    static bool IsIn(Workload workload, string owner) => Is(owner, ApplicationOf(workload))
        || ServedKinds.Of(workload.Kind) is { } kind
            && new[] { kind.Kind, kind.Plural, kind.ShortName }.Contains(owner, StringComparer.OrdinalIgnoreCase);
}
