using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Tests.Compose;

public sealed class ReplicatedProjectTests
{
    const string Services = "web: {image: db, volumes: ['./data:/d', 'named:/n', 'sized:/s', 'cache:/c', '/srv/files:/f']}";
    const string Volumes = "volumes: {named: , sized: {driver_opts: {size: 1g}}, cache: {driver: local}}\n";

    readonly FakeProjectCluster cluster = new() { Images = { ["db"] = FakeProjectCluster.Image('1') with { Volumes = ["/var/db"] } } };

    [Fact]
    public async Task One_line_replicates_the_claims_that_the_project_has_and_sends_no_files_again()
    {
        cluster.Rest = Volumes;
        var before = await cluster.ApplyAsync(Services, ("data/rows", "1"));
        cluster.Rest += "x-gossip-replicated: 64m";
        var after = await cluster.ApplyAsync(Services, ("data/rows", "1"));

        Assert.Equal(
            ["cache", "dir 'replicated' '64Mi'", "named 'replicated' '64Mi'", "node", "sized 'replicated' '1024Mi'",
                "web 'replicated' '64Mi'"],
            after.Objects.Where(root => root["kind"].AsText() == "PersistentVolumeClaim").Select(Describe).Order(StringComparer.Ordinal));
        Assert.Equal(before.Template().ToJsonString(), after.Template().ToJsonString());
        Assert.Equal(["./data"], cluster.Sent);

        static string Describe(System.Text.Json.Nodes.JsonObject claim) => claim.At("metadata/name").Split('-')[1].Trim('\'')
            + (claim.At("spec/storageClassName") is [_, ..] @class ? $" {@class} {claim.At("spec/resources/requests/storage")}" : "");
    }

    [Theory, InlineData("true", 1, 0), InlineData("false", 0, 0), InlineData("20g", 0, 0), InlineData("2", 0, 1), InlineData("big", 0, 1)]
    public void Its_value_is_a_flag_or_a_size(string value, int warnings, int errors)
    {
        var converted = ComposeFile.Web("volumes: [/a, /b]", $"x-gossip-replicated: {value}");

        Assert.Equal((warnings, errors), (converted.Warnings.Length, converted.Errors.Length));
    }

    [Fact]
    public async Task A_directory_that_would_not_fit_is_not_sent()
    {
        cluster.Rest = "x-gossip-replicated: 8m";

        var failed = await Assert.ThrowsAnyAsync<Exception>(() =>
            cluster.ApplyAsync("web: {image: plain, volumes: ['./data:/d']}", ("data/rows", new string('x', 7 << 20))));

        Assert.Contains("too much for a volume of 8 MiB", failed.Message);
        Assert.Empty(cluster.Sent);
    }
}
