using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Aggregation;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Api.Pods;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Security.Access;

namespace Gossip.Kubernetes.Api;

/// <summary>What clients ask first: which version, which groups, which kinds.</summary>
static class Discovery
{
    /// <summary>The Kubernetes whose API is spoken, and whose words they are.</summary>
    const string Minor = "32";
    public const string Version = "v1.32.0+gossip";

    public static ApiAnswer CoreVersions(AnswerForm form, IReadOnlyList<ServedKind> all) =>
        form == AnswerForm.GroupDiscovery ? Aggregated(all, [], core: true) : new ApiAnswer(200, new JsonObject
        {
            ["kind"] = "APIVersions",
            ["versions"] = new JsonArray("v1"),
            ["serverAddressByClientCIDRs"] = new JsonArray(),
        });

    public static ApiAnswer Groups(AnswerForm form, IReadOnlyList<ServedKind> all, IReadOnlyList<RemoteVersion> remote) =>
        form == AnswerForm.GroupDiscovery ? Aggregated(all, remote, core: false) : new ApiAnswer(200, new JsonObject
        {
            ["kind"] = "APIGroupList",
            ["apiVersion"] = "v1",
            ["groups"] = new JsonArray([.. GroupsOf(all, remote).Where(one => one.Key.Length > 0).Select(one => (JsonNode)Group(one))]),
        });

    /// <summary>Null when it is not served.</summary>
    public static ApiAnswer? GroupNamed(string group, IReadOnlyList<ServedKind> all, IReadOnlyList<RemoteVersion> remote) =>
        GroupsOf(all, remote).FirstOrDefault(one => one.Key == group) is { } found ? new ApiAnswer(200, WithKind(Group(found))) : null;

    /// <summary>Null when that version of the group is not served.</summary>
    public static ApiAnswer? Resources(string group, string version, IReadOnlyList<ServedKind> all) =>
        Has(group, version, all) ? ResourceList(group, version, all) : null;

    /// <summary>Each with its versions; the first is the preferred one.</summary>
    static IEnumerable<IGrouping<string, string>> GroupsOf(IReadOnlyList<ServedKind> all, IReadOnlyList<RemoteVersion> remote) =>
        KindsIn(all).GroupBy(kind => kind.Group)
            .SelectMany(group => group.OrderBy(kind => kind.Version, VersionOrder.PreferredFirst))
            .Select(kind => (kind.Group, kind.Version)).Concat(remote.Select(one => (one.Group, one.Version)))
            .Distinct().GroupBy(one => one.Group, one => one.Version);

    /// <summary>With the kinds that have no stored objects.</summary>
    public static IEnumerable<ServedKind> KindsIn(IReadOnlyList<ServedKind> all) =>
        [.. all, .. ReviewKind.All, .. PodMetrics.Kinds, .. FormerVersions.All, ImageKind.Instance];

    static bool Has(string group, string version, IReadOnlyList<ServedKind> all) => KindsOf(group, version, all).Any();

    public static JsonObject VersionInfo() => new()
    {
        ["major"] = "1",
        ["minor"] = Minor,
        ["gitVersion"] = Version,
        // Builds are reproducible, so they hold no commit. Clients expect hexadecimal digits that differ between releases.
        ["gitCommit"] = $"{StableHash.Of(Core.Upgrades.Releases.Current):x16}",
        ["gitTreeState"] = "clean",
        ["buildDate"] = "1970-01-01T00:00:00Z",
        ["goVersion"] = $"dotnet{Environment.Version}",
        ["compiler"] = "dotnet",
        ["platform"] = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? "linux/arm64" : "linux/amd64",
    };

    static JsonObject WithKind(JsonObject group)
    {
        group["kind"] = "APIGroup";
        group["apiVersion"] = "v1";
        return group;
    }

    static JsonObject Group(IGrouping<string, string> group)
    {
        JsonObject Of(string version) => new() { ["groupVersion"] = $"{group.Key}/{version}", ["version"] = version };
        return new JsonObject
        {
            ["name"] = group.Key,
            ["versions"] = new JsonArray([.. group.Select(version => (JsonNode)Of(version))]),
            ["preferredVersion"] = Of(group.First()),
        };
    }

    static ApiAnswer ResourceList(string group, string version, IReadOnlyList<ServedKind> all) => new(200, new JsonObject
    {
        ["kind"] = "APIResourceList",
        ["apiVersion"] = "v1",
        ["groupVersion"] = group.Length == 0 ? version : $"{group}/{version}",
        ["resources"] = new JsonArray([.. KindsOf(group, version, all).Select(kind => (JsonNode)new JsonObject
        {
            ["name"] = kind.Plural,
            ["singularName"] = kind.Singular,
            ["namespaced"] = kind.Namespaced,
            ["kind"] = kind.Kind,
            ["verbs"] = Texts(kind.Verbs),
            ["shortNames"] = ShortNamesOf(kind),
            ["categories"] = CategoriesOf(kind),
        }).Concat(KindsOf(group, version, all).SelectMany(SubresourceList))]),
    });

    /// <summary>By <c>pods/eviction</c> kubectl drain knows that it may evict, and need not delete.</summary>
    static IEnumerable<JsonNode> SubresourceList(ServedKind kind) =>
        from subresource in kind.Subresources
        let told = subresource.Discovered
        where told is not null
        select new JsonObject
        {
            ["name"] = $"{kind.Plural}/{subresource.Name}",
            ["singularName"] = "",
            ["namespaced"] = kind.Namespaced,
            ["group"] = told.Group,
            ["version"] = told.Version,
            ["kind"] = told.Kind,
            ["verbs"] = Texts(told.Verbs),
        };

    static JsonArray SubresourcesOf(ServedKind kind)
    {
        var found = from subresource in kind.Subresources
                    let told = subresource.Discovered
                    where told is not null
                    select (JsonNode)new JsonObject
                    {
                        ["subresource"] = subresource.Name,
                        ["responseKind"] = KindOf(told),
                        ["verbs"] = Texts(told.Verbs),
                    };
        return new JsonArray([.. found]);
    }

    static JsonObject KindOf(DiscoveredSubresource told) =>
        new() { ["group"] = told.Group, ["version"] = told.Version, ["kind"] = told.Kind };

    static ApiAnswer Aggregated(IReadOnlyList<ServedKind> all, IReadOnlyList<RemoteVersion> remote, bool core)
    {
        var groups = GroupsOf(all, remote).Where(group => group.Key.Length == 0 == core).Select(group => new JsonObject
        {
            ["metadata"] = new JsonObject { ["name"] = group.Key },
            ["versions"] = new JsonArray([.. group.Select(version =>
                remote.FirstOrDefault(one => one.Group == group.Key && one.Version == version)?.Aggregated()
                ?? Aggregated(version, KindsOf(group.Key, version, all)))]),
        });
        return new(200, new JsonObject
        {
            ["kind"] = "APIGroupDiscoveryList",
            ["apiVersion"] = "apidiscovery.k8s.io/v2",
            ["metadata"] = new JsonObject(),
            ["items"] = new JsonArray([.. groups]),
        })
        { ContentType = Accepts.GroupDiscoveryType };
    }

    static JsonObject Aggregated(string version, IEnumerable<ServedKind> kinds) => new()
    {
        ["version"] = version,
        ["freshness"] = "Current",
        ["resources"] = new JsonArray([.. kinds.Select(kind => (JsonNode)new JsonObject
        {
            ["resource"] = kind.Plural,
            ["responseKind"] = new JsonObject { ["group"] = kind.Group, ["version"] = kind.Version, ["kind"] = kind.Kind },
            ["scope"] = kind.Namespaced ? "Namespaced" : "Cluster",
            ["singularResource"] = kind.Singular,
            ["verbs"] = Texts(kind.Verbs),
            ["shortNames"] = ShortNamesOf(kind),
            ["categories"] = CategoriesOf(kind),
            ["subresources"] = SubresourcesOf(kind),
        })]),
    };

    static IEnumerable<ServedKind> KindsOf(string group, string version, IReadOnlyList<ServedKind> all) =>
        KindsIn(all).Where(kind => kind.Group == group && kind.Version == version);

    /// <summary>What <c>kubectl get all</c> and the like ask for.</summary>
    static JsonArray CategoriesOf(ServedKind kind) => Texts(kind.Categories);

    static JsonArray ShortNamesOf(ServedKind kind) => Texts(kind.ShortNames);

    static JsonArray Texts(IEnumerable<string> texts) => new([.. texts.Select(text => (JsonNode)text)]);
}
