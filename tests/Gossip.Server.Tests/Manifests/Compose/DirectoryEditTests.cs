using Gossip.Formats.Compose.Lookup;

namespace Gossip.Formats.Tests.Compose;

/// <summary>A directory that is mounted without :ro, and changes after the first apply.</summary>
public sealed class DirectoryEditTests
{
    readonly FakeProjectCluster cluster = new();

    static List<DirectoryEdit> EditsOf(Converted converted) => converted.Conversion.Project!.Needs!.Edits;

    Task<Converted> ApplyAsync(params (string Path, string Text)[] files) =>
        cluster.ApplyAsync("web: {image: plain, volumes: ['./conf:/config']}", files);

    /// <summary>Applies the files, and puts them in the volume as a node would.</summary>
    async Task<Converted> DeployAsync(params (string Path, string Text)[] files)
    {
        var converted = await ApplyAsync(files);
        cluster.Stored!.Clear();
        foreach (var (path, text) in files) cluster.Stored[path] = text;
        return converted;
    }

    [Fact]
    public async Task Each_edit_is_deployed_and_replaces_the_pods_while_the_service_writes_nothing()
    {
        List<Converted> applies =
        [
            await DeployAsync(("conf/a", "1"), ("conf/old/b", "1")), await DeployAsync(("conf/a", "2"), ("conf/old/b", "1")),
            await DeployAsync(("conf/a/c", "2")), await DeployAsync(("conf/a/c", "2")),
        ];

        Assert.All(applies, converted => Assert.Empty(converted.Warnings));
        var removed = applies.Select(converted => EditsOf(converted) is [var edit] ? string.Join(' ', edit.Removed) : "no edit");
        Assert.Equal(["no edit", "", "a old old/b", "no edit"], removed);
        Assert.Equal(3, applies.Select(converted => converted.Template().ToJsonString()).Distinct().Count());
        Assert.Equal(["./conf"], cluster.Sent);
    }

    [Theory]
    [InlineData("conf/a", "changed"), InlineData("conf/new", "1"), InlineData("conf/large", null)]
    public async Task What_the_service_has_written_is_never_replaced(string path, string? text)
    {
        var large = new string('x', 2 << 20);
        var first = await DeployAsync(("conf/a", "1"), ("conf/large", large));
        cluster.Stored![path] = text ?? large.Replace('x', 'y');

        var second = await ApplyAsync(("conf/a", "2"), ("conf/large", large));

        Assert.Empty(EditsOf(second));
        Assert.Contains("a service writes there", Assert.Single(second.Warnings));
        Assert.Equal(first.Template().ToJsonString(), second.Template().ToJsonString());
    }

    [Theory]
    [InlineData("./conf", "sent", false), InlineData("./conf", "local", false)]
    [InlineData("./conf", "written", true), InlineData("./conf/sites", "written", true)]
    public async Task Making_it_read_only_warns_if_that_hides_what_the_service_wrote(string source, string stored, bool warns)
    {
        await DeployAsync(("conf/sites/a", "sent"));
        cluster.Stored!["conf/sites/a"] = stored;

        var readOnly = await cluster.ApplyAsync($"web: {{image: plain, volumes: ['{source}:/config:ro']}}", ("conf/sites/a", "local"));

        Assert.Equal(warns, readOnly.Warnings.Any(warning => warning.Contains("not what services wrote to the volume app-dir-conf")));
    }

    [Fact]
    public async Task An_edit_that_was_interrupted_is_finished()
    {
        await DeployAsync(("conf/a", "1"), ("conf/c", "1"));
        cluster.AnnotateClaims(CopyRecord.Editing, "conf");
        cluster.Stored!.Remove("conf/a");

        var again = await ApplyAsync(("conf/b", "1"), ("conf/c", "1"));

        Assert.Single(EditsOf(again));
        Assert.Empty(again.Warnings);
    }

    [Fact]
    public async Task The_mount_point_of_another_volume_is_no_write_and_stays()
    {
        await DeployAsync(("conf/a", "1"));
        cluster.Stored!["conf/secrets/key"] = "";

        Assert.Empty(Assert.Single(EditsOf(await ApplyAsync(("conf/a", "2")))).Removed);
    }

    [Fact]
    public async Task A_checkout_with_only_a_placeholder_removes_no_data()
    {
        await DeployAsync(("conf/.gitkeep", ""), ("conf/photo", "1"));

        Assert.Empty(EditsOf(await ApplyAsync(("conf/.gitkeep", ""))));
    }

    [Fact]
    public async Task A_directory_that_began_empty_or_is_now_mounted_in_part_gets_its_edits()
    {
        await DeployAsync();
        Assert.Single(EditsOf(await DeployAsync(("conf/sites/a", "1"))));

        var part = await cluster.ApplyAsync("web: {image: plain, volumes: ['./conf/sites:/sites']}", ("conf/sites/a", "2"));

        Assert.Equal(("/app/conf", "conf"), (EditsOf(part)[0].Files.Source, EditsOf(part)[0].Files.Path));
    }

    [Fact]
    public async Task An_edit_waits_with_a_warning_while_the_volume_s_node_is_down()
    {
        await DeployAsync(("conf/a", "1"));
        var stored = cluster.Stored;
        cluster.Stored = null;
        Assert.Contains("its node is down", Assert.Single((await ApplyAsync(("conf/a", "2"))).Warnings));

        cluster.Stored = stored;
        Assert.Single(EditsOf(await ApplyAsync(("conf/a", "2"))));
    }

    [Fact]
    public async Task A_claim_without_a_volume_starts_with_the_newer_files()
    {
        cluster.BindsClaims = false;
        await ApplyAsync(("conf/a", "1"));

        Assert.Contains("sent:2", (await ApplyAsync(("conf/a", "2"))).Template().At("metadata/annotations/gossip.dev~fill-from"));
    }
}
