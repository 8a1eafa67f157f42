using System.Text.Json.Nodes;
using Gossip.Cli.Services;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Tests.Verbs;

/// <summary>Units that an earlier release converted differently. The tests edit the stored objects to get such a form.</summary>
public sealed class UnitUpgradeTests : IAsyncLifetime
{
    const string Minimal = "[Service]\nExecStart=/bin/true\n", Oneshot = "Type=oneshot\nRemainAfterExit=yes\n";
    const string WebPath = "apis/apps/v1/namespaces/default/deployments/web";

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-units-");
    ServedNode node = null!;

    public async ValueTask InitializeAsync() =>
        node = await ServedNode.StartAsync(configure: options => options.Runtimes.Add(_ => new ScriptedContainers()));

    public async ValueTask DisposeAsync()
    {
        await node.DisposeAsync();
        folder.Delete(recursive: true);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_rollback_keeps_a_unit_on_its_machine_if_the_previous_file_names_data(bool namesData)
    {
        const string WithData = Minimal + "StateDirectory=web\n";
        await ApplyAsync(Minimal);
        var record = new JsonObject { ["data"] = new JsonObject { ["record.service-text"] = WithData } };
        if (namesData) await node.Client.PatchAsync("api/v1/namespaces/default/configmaps/gossip.unit.web", record, default);
        await ApplyAsync(WithData);

        foreach (var isPinned in (bool[])[namesData, true, namesData])
        {
            await RunAsync("rollback", "web");
            var volumes = (await node.GetAsync(WebPath)).Below("spec", "template", "spec", "volumes")!.AsArray();
            var claims = volumes.Count(volume => volume.Below("persistentVolumeClaim", "claimName").AsText() == "web-state");
            Assert.Equal(isPinned ? 1 : 0, claims);
        }
    }

    [Theory]
    [InlineData("", "done", "exited", "unchanged"), InlineData(Oneshot, "idle", "running", "unchanged")]
    [InlineData("", "idle", "running", "replaced"), InlineData("", "fails", "exited", "replaced")]
    public async Task An_apply_of_the_same_file_does_not_repeat_finished_work(string more, string container, string state, string action)
    {
        var earlier = $$"""
            {"metadata": {"annotations": {"gossip.dev/checksum": "earlier"} }, "spec": {"template": {
              "metadata": {"annotations": {"{{Core.Templates.PodRelations.MachineRootKey}}": null} },
              "spec": {"runtimeClassName": null, "volumes": null,
                "containers": [{"name": "{{container}}", "image": "web:1", "restartPolicy": "Never"}]} } } }
            """;
        await ApplyAsync(Minimal + more);
        await node.Client.PatchAsync(WebPath, JsonNode.Parse(earlier)!, default);
        await ServedNode.UntilAsync(async () => (await ServiceStatus.ListAsync(node.Client, "default", default)).Single().State == state);

        Assert.Contains($"Deployment/default/web {action}", await ApplyAsync(Minimal + more), StringComparison.Ordinal);

        var changed = await ApplyAsync($"{Minimal}{more}Environment=A=1\n");
        Assert.Contains("Deployment/default/web replaced", changed, StringComparison.Ordinal);
    }

    async Task<string> ApplyAsync(string text)
    {
        var path = Path.Combine(folder.FullName, "web.service");
        await File.WriteAllTextAsync(path, text);
        return await RunAsync("apply", "-f", path);
    }

    async Task<string> RunAsync(params string[] arguments)
    {
        var run = await node.RunAsync(arguments);
        Assert.True(run.ExitCode == 0, run.Error);
        return run.Output;
    }
}
