namespace Gossip.EndToEnd.Operators;

/// <summary>OpenTofu with the Kubernetes provider. It plans a change wherever an object reads back differently than it expects.</summary>
[SystemTest]
public sealed class OpenTofuTests
{
    [Theory, InlineData("Gossip"), InlineData("Kubernetes")]
    public async Task A_second_plan_is_empty_after_creating_and_after_changing(string server)
    {
        OperatorCluster.SkipUnlessInstalled("tofu");
        await using var cluster = new OperatorCluster();
        await cluster.StartAsync(server);
        foreach (var file in (string[])["main.tf", "workloads.yaml"])
            File.Copy(Path.Combine(AppContext.BaseDirectory, "Operators", file), Path.Combine(cluster.Home, file));
        await File.WriteAllTextAsync($"{cluster.Home}/.tofurc", $$"""
            provider_installation {
              filesystem_mirror { path = "{{OperatorCluster.Tools}}/plugins" }
            }
            """);
        await TofuAsync("one", "init");

        // The provider can plan a custom object only once its kind exists.
        await TofuAsync("one", "apply", "-auto-approve", "-exclude=kubernetes_manifest.custom");
        foreach (var release in (string[])["one", "two"])
        {
            await TofuAsync(release, "apply", "-auto-approve");
            await TofuAsync(release, "plan", "-detailed-exitcode"); // fails unless it is empty
            Assert.Equal(release, $"{(await cluster.GetAsync("thing/thing"))["spec"]!["release"]}");
            var deployment = await cluster.GetAsync("deployment/web", "--namespace=typed");
            Assert.Equal(release, $"{deployment["spec"]!["template"]!["spec"]!["containers"]![0]!["env"]![0]!["value"]}");
        }
        await TofuAsync("two", "destroy", "-auto-approve");

        Assert.Empty(await cluster.RunAsync(
            "kubectl", "get", "--ignore-not-found", "namespace/typed", "crd/things.example.com", "deployment/web", "configmap/settings"));

        Task<string> TofuAsync(string release, params string[] words) => cluster.RunAsync(
            ["CHECKPOINT_DISABLE=1", $"TF_VAR_image={cluster.Image}", $"TF_VAR_release={release}", "tofu", .. words, "-no-color"]);
    }
}
