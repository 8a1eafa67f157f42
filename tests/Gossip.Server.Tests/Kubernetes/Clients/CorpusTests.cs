using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Clients;

/// <summary>Real manifests on a real node: those beside the repository, or any folder that GOSSIP_MANIFESTS names.</summary>
[SystemTest]
public class CorpusTests
{
    [Theory, InlineData("")]
    [InlineData("--server-side")]
    public async Task Each_file_is_applied_shows_no_difference_and_is_deleted(string way)
    {
        Assert.SkipUnless(Kubectl.Has("kubectl-1.32"), "kubectl-1.32 is not on the PATH: .ci/clients fetches it");
        Assert.SkipWhen(Corpus.Files.Count == 0, Corpus.Absent);
        await using var cluster = await RealCluster.StartAsync(1);
        using var kubectl = new Kubectl(cluster.UrlOf(0), "kubectl-1.32");
        foreach (var file in Corpus.Files)
        {
            await kubectl.OkAsync($"apply {way} -f {file}");
            await cluster.UntilAsync("no status moves", views =>
                views[0].Pods.All(pod => pod.Ready || pod.HasEnded || pod.HasFailedScheduling));
            Assert.Equal("", await kubectl.OkAsync($"diff {way} -f {file}"));
            await kubectl.OkAsync($"delete -f {file}");
        }
    }
}
