using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Upgrades;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>What the API shows of each node's version, and of data that a node cannot act on.</summary>
public sealed class NodeVersionTests
{
    [SystemTest]
    [Fact]
    public async Task Each_node_shows_its_version_and_a_condition_while_it_holds_an_unknown_kind()
    {
        await using var cluster = await RealCluster.StartAsync(2);
        await cluster.UntilAsync("both are members", views => views.All(view => view.Nodes.Length == 2));
        async Task<JsonNode> GetAsync(string path) => (await cluster.SendAsync(0, HttpMethod.Get, path)).Body;
        async Task<JsonNode?> ConditionAsync() => (await GetAsync("/api/v1/nodes/n2"))["status"]!["conditions"]!.AsArray()
            .SingleOrDefault(one => (string?)one!["type"] == "NewerData");
        Task UntilReportedAsync(NewerData what) => cluster.UntilAsync(
            $"both report {what}", views => views[0].Nodes.All(node => node.Member.Capacity.NewerData == what));

        Assert.Equal(
            $"v1.32.0+gossip.{Releases.Current}", (string?)(await GetAsync("/api/v1/nodes/n2"))["status"]!["nodeInfo"]!["kubeletVersion"]);
        Assert.Equal(Releases.Current, (string?)(await GetAsync("/gossip/v1/members"))["members"]![1]!["version"]);
        Assert.Null(await ConditionAsync());

        var newer = new ObjectName("Gateway", "default", "edge");
        Assert.IsType<ObjectStored>(await cluster[0].AskAsync(new CreateObject(newer, "gateway.networking.k8s.io/v1", []), default));
        await UntilReportedAsync(NewerData.Kinds);

        var condition = (await ConditionAsync())!;
        Assert.Equal(("True", "UpgradeNeeded"), ((string?)condition["status"], (string?)condition["reason"]));
        Assert.Contains("objects of unknown kinds", (string?)condition["message"], StringComparison.Ordinal);
        var troubles = (await GetAsync("/gossip/v1/members"))["members"]![1]!["conditions"]!.AsArray();
        Assert.Contains(troubles, trouble => ((string)trouble!).StartsWith("NewerData: ", StringComparison.Ordinal));

        await cluster[0].AskAsync(new DeleteObject(newer, null), default);
        await UntilReportedAsync(NewerData.None);
        Assert.Null(await ConditionAsync());
    }

    [Fact]
    public void No_served_kind_is_taken_for_a_newer_one() =>
        Assert.All(ServedKinds.All, kind => Assert.True(ObjectKinds.IsSupported(kind.Name("", "").Kind), kind.Kind));
}
