using System.Text.Json.Nodes;
using Gossip.EndToEnd.Machines;
using Gossip.Kubernetes.Tests.Webhooks;

namespace Gossip.EndToEnd.Comparison;

/// <summary>Webhooks and public policies on a real kube-apiserver and on a node. They must get the same objects, and agree.</summary>
[SystemTest]
[Costly("AdmissionViewTests")]
public sealed class AdmissionComparisonTests(AdmissionComparisonTests.Servers servers) : IClassFixture<AdmissionComparisonTests.Servers>
{
    [Fact]
    public async Task The_conformance_page_lists_exactly_where_webhooks_get_another_object()
    {
        var (twins, machine) = await servers.StartAsync();
        await using var hooks = await ExtensionServer.StartAsync();
        using var forward = machine.Forward(hooks.Port);
        var comparison = new WebhookComparison(twins, hooks);
        JsonObject[] objects = [.. ApiComparisonTests.ReadObjects(), .. ApiComparisonTests.ReadObjects("sparse-objects.yaml")];

        await comparison.RunAsync(objects);

        var (found, listed) = (comparison.Differences, ListedDifference.Read("| Kind | Field in a review |"));
        TestContext.Current.TestOutputHelper?.WriteLine($"{comparison.Compared} objects in reviews, {found.Count} differences");
        string[] wrong = [.. ListedDifference.Missing(found, listed), .. ListedDifference.Outdated(found, listed)];
        Assert.True(wrong.Length == 0, $"Values are given as Kubernetes / Gossip.\n{string.Join('\n', wrong)}");
    }

    [Fact]
    public async Task The_policies_of_Kubescape_and_Kyverno_give_the_same_verdicts()
    {
        var policies = PublicPolicies.Read(ThirdPartyData.Policies.FindOrSkip());
        var comparison = new PolicyComparison((await servers.StartAsync()).Twins);

        await comparison.RunAsync(policies);

        TestContext.Current.TestOutputHelper?.WriteLine(comparison.Summary);
        // The conformance page explains this one.
        Assert.Matches(
            @"\APersistentVolumeClaim badpvc in batch-\d+: only Gossip: require-storageclass denies\z",
            string.Join('\n', comparison.Differences));
        Assert.True(comparison is { Policies: > 150, Objects: > 150, Denials: > 100 }, comparison.Summary);
    }

    /// <summary>Both tests use one pair, because starting Kubernetes takes longer than either.</summary>
    public sealed class Servers : IAsyncDisposable
    {
        Link? link;
        ApiTwins? twins;

        internal async Task<(ApiTwins Twins, NetworkNamespace Machine)> StartAsync()
        {
            Assert.SkipWhen(RealKubernetes.Obstacle is not null, RealKubernetes.Obstacle ?? "");
            link ??= await Link.CreateAsync(1, Link.Internet);
            if (twins is not null) return (twins, link.Machines[0]);
            twins = new ApiTwins(link);
            await twins.StartAsync();
            // Gossip always has a default class.
            await twins.CreateAsync("apis/storage.k8s.io/v1/storageclasses", """
                {"metadata": {"name": "usual", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
                 "provisioner": "example.com/disk"}
                """);
            return (twins, link.Machines[0]);
        }

        public async ValueTask DisposeAsync()
        {
            if (twins is not null) await twins.DisposeAsync();
            if (link is not null) await link.DisposeAsync();
        }
    }
}
