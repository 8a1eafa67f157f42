using static Gossip.Formats.Tests.Compose.ComposeFile;

namespace Gossip.Formats.Tests.Compose;

/// <summary>Bind mounts, anonymous volumes and the volumes of images.</summary>
public class ComposeDataTests
{
    const string Mounts = "spec/containers/0/volumeMounts/", Notes = "metadata/annotations/gossip.dev~";

    readonly FakeProjectCluster cluster = new();

    static string Web(string volumes, string more = "") => $"web: {{image: plain, volumes: [{volumes}], {more}}}";

    static string ClaimOf(Converted converted, string service = "web", int volume = 0) =>
        converted.Template(service).At($"spec/volumes/{volume}/persistentVolumeClaim/claimName").Trim('\'');

    [Fact]
    public async Task A_directory_is_sent_once_and_again_only_for_a_new_claim()
    {
        var first = await cluster.ApplyAsync(Web("./data:/d"), ("data/rows", "1"));
        Assert.Equal(("app-dir-data", "'data'"), (ClaimOf(first), first.Template().At(Mounts + "0/subPath")));
        Assert.Equal("'app-dir-data-0 sent:1 data'", first.Template().At(Notes + "fill-from"));
        Assert.Equal("{'gossip.dev/compose':'true'}", first.Template().At("spec/nodeSelector"));
        Assert.Equal("{'type':'Recreate'}", first["Deployment", "web"].At("spec/strategy"));
        Assert.Empty(first.Warnings);

        cluster.Stored!["data/rows"] = "written by the service";
        var changed = await cluster.ApplyAsync(Web("./data:/d"), ("data/rows", "2"));
        var elsewhere = await cluster.ApplyAsync(Web("./data:/d"));
        Assert.Contains("filled only once", Assert.Single(changed.Warnings));
        Assert.Empty(elsewhere.Warnings);
        Assert.All([changed, elsewhere], later => Assert.Equal(first.Template().ToJsonString(), later.Template().ToJsonString()));
        Assert.Equal(["./data"], cluster.Sent);

        cluster.DeleteClaim("app-dir-data");
        await cluster.ApplyAsync(Web("./data:/d"), ("data/rows", "2"));
        Assert.Equal(["./data", "./data"], cluster.Sent);
    }

    [Theory]
    [InlineData("./data/db", "./data")]
    [InlineData("../data", "../data/db")]
    [InlineData("~/data/a", "~/data/b")]
    [InlineData("./data/", "/app/data")]
    public async Task Mounting_more_or_less_of_a_directory_keeps_its_claim(string before, string after) =>
        Assert.Equal(ClaimOf(await cluster.ApplyAsync(Web($"'{before}:/d'"))), ClaimOf(await cluster.ApplyAsync(Web($"'{after}:/d'"))));

    [Fact]
    public async Task Similar_directories_have_different_claims()
    {
        string[] paths =
            ["./a-b", "./a_b", "./A-b", "../a-b", "~/a-b", ".", "..", $"./{new string('a', 80)}1", $"./{new string('a', 80)}2"];
        var converted = await cluster.ApplyAsync(Web(string.Join(',', paths.Select((path, i) => $"'{path}:/d{i}'"))));
        Assert.Distinct(paths.Select((_, i) => ClaimOf(converted, volume: i)).ToArray());
    }

    [Fact]
    public async Task A_reader_shares_what_another_service_writes_and_both_wait_for_the_whole_copy()
    {
        var converted = await cluster.ApplyAsync(
            $"{Web("./certs:/certs")}, proxy: {{image: plain, volumes: ['./certs/live:/tls:ro', './site:/site:ro']}}",
            ("certs/live/a.pem", "a"), ("site/index.html", "hello"));
        var proxy = converted.Template("proxy");
        Assert.Equal(ClaimOf(converted), ClaimOf(converted, "proxy"));
        Assert.Equal("{'name':'app-dir-certs-0','mountPath':'/tls','subPath':'certs/live','readOnly':true}", proxy.At(Mounts + "0"));
        Assert.EndsWith(" sent:1 certs'", proxy.At(Notes + "fill-from"));
        Assert.NotEqual("", proxy.At("spec/volumes/1/configMap"));
        Assert.Equal(["./certs"], cluster.Sent);
    }

    [Fact]
    public async Task A_directory_that_is_mounted_later_is_copied_then()
    {
        await cluster.ApplyAsync(Web("./data/db:/db"), ("data/conf/a", "1"));
        var later = await cluster.ApplyAsync(Web("./data/db:/db, ./data/conf:/conf"), ("data/conf/a", "1"));
        Assert.EndsWith(" sent:1 data/conf'", later.Template().At(Notes + "fill-from"));
        Assert.Empty(later.Warnings);
    }

    [Theory]
    [InlineData("app.db", "rows", "/srv/app.db", "once")]
    [InlineData("settings.json", "{}", "/srv/settings.json", "each version")]
    [InlineData("nginx.conf", "events {}", "/etc/nginx/nginx.conf", "read-only")]
    [InlineData("start.sh", "#!/bin/sh", "/start.sh", "read-only")]
    public async Task A_writable_file_is_data_or_configuration(string name, string text, string path, string copied)
    {
        var first = await cluster.ApplyAsync(Web($"./{name}:{path}"), (name, text));
        var second = await cluster.ApplyAsync(Web($"./{name}:{path}"), (name, text + " changed"));
        Assert.Equal(copied == "read-only", ClaimOf(first) == "");
        Assert.Equal(copied == "once", first.Template().ToJsonString() == second.Template().ToJsonString());
        Assert.Equal(copied switch { "once" => 1, "each version" => 2, _ => 0 }, cluster.Sent.Count);
    }

    [Fact]
    public async Task A_read_only_directory_too_large_for_an_object_is_sent_at_each_apply()
    {
        var converted = await cluster.ApplyAsync(Web("'./site:/site:ro'"), ("site/film", new string('a', 1 << 20)));
        Assert.Equal(("{}", "'site-0 sent:1 files'"),
            (converted.Template().At("spec/volumes/0/emptyDir"), converted.Template().At(Notes + "fill-from")));
        Assert.Equal("", converted["Deployment", "web"].At("spec/strategy"));
    }

    [Fact]
    public async Task Volumes_of_an_image_get_claims_unless_they_are_covered_or_scratch()
    {
        cluster.Images["db"] = FakeProjectCluster.Image('1') with { Volumes = ["/data/", "/tmp", "/logs/old", "/cache"] };
        var converted = await cluster.ApplyAsync("web: {image: db, volumes: [./logs:/logs, /anonymous], tmpfs: /cache}");
        var claims = converted.Objects.Where(root => root.At(Notes + "anonymous") == "'true'")
            .Select(root => root.At("metadata/name")[1..^6]);
        Assert.Equal(["app-web-anonymous", "app-web-data"], claims);
        Assert.Equal("'anonymous-1,data-2'", converted.Template().At(Notes + "fill-volumes"));
        Assert.Equal("'pod'", converted.Template().At(Notes + "image-volumes"));
    }

    [Fact]
    public async Task An_images_claim_stays_while_its_registry_is_down()
    {
        cluster.Images["db"] = FakeProjectCluster.Image('1') with { Volumes = ["/data"] };
        var first = await cluster.ApplyAsync("web: {image: db, pull_policy: always}");
        cluster.Images.Clear();
        var second = await cluster.ApplyAsync("web: {image: db, pull_policy: always}");
        Assert.Equal(first.Template().ToJsonString(), second.Template().ToJsonString());
        Assert.Contains("stays as it is, because it cannot be read: the registry is down", Assert.Single(second.Warnings));
    }

    [Theory]
    [InlineData("web: {image: db}", "'true'"), InlineData("web: {image: db, scale: 2}", "")]
    [InlineData("web: {image: plain}, guest: {image: db, network_mode: 'service:web'}", "'true'")]
    public async Task A_workload_that_may_lack_claims_is_marked_until_its_image_is_read(string services, string mark)
    {
        var unread = await cluster.ApplyAsync(services);
        Assert.Equal(mark, unread["Deployment", "web"].At(Notes + "unread-image"));
        Assert.Equal("", unread.Template().At(Notes + "unread-image"));

        cluster.Images["db"] = FakeProjectCluster.Image('1') with { Volumes = ["/data"] };
        Assert.Equal("", (await cluster.ApplyAsync(services))["Deployment", "web"].At(Notes + "unread-image"));
    }

    [Fact]
    public async Task A_new_tag_that_cannot_be_read_keeps_the_volumes_of_the_old_one()
    {
        cluster.Images["db:1"] = FakeProjectCluster.Image('1') with { Volumes = ["/data"] };
        var claim = ClaimOf(await cluster.ApplyAsync("web: {image: 'db:1'}"));
        Assert.StartsWith("app-web-data-", claim);
        Assert.Equal(claim, ClaimOf(await cluster.ApplyAsync("web: {image: 'db:2'}")));
        Assert.Equal(claim, ClaimOf(await cluster.ApplyAsync("web: {image: 'db:2'}")));
    }

    [Theory, InlineData("/acme.json"), InlineData("/etc/acme.json")]
    public async Task A_file_that_became_data_is_not_replaced_when_the_local_one_gets_content(string path)
    {
        var first = await cluster.ApplyAsync(Web($"./acme.json:{path}"), ("acme.json", ""));
        var second = await cluster.ApplyAsync(Web($"./acme.json:{path}"), ("acme.json", "an old backup"));
        Assert.Equal(first.Template().ToJsonString(), second.Template().ToJsonString());
        Assert.Contains("filled only once", Assert.Single(second.Warnings));
    }

    [Theory, InlineData(""), InlineData("settings")]
    public async Task A_file_that_is_read_from_a_written_directory_is_shared_or_reported_as_a_copy(string text)
    {
        var converted = await cluster.ApplyAsync(
            $"{Web("./le:/le")}, reader: {{image: plain, volumes: ['./le/acme.json:/acme.json:ro']}}", ("le/acme.json", text));
        Assert.Equal(text == "" ? ClaimOf(converted) : "", ClaimOf(converted, "reader"));
        Assert.Equal(text != "", converted.Warnings.Any(warning => warning.Contains("without what services write to ./le")));
    }

    [Fact]
    public async Task Volumes_from_lends_every_volume_and_waits_for_the_lender()
    {
        cluster.Images["db"] = FakeProjectCluster.Image('1') with { Volumes = ["/data"] };
        var converted = await cluster.ApplyAsync("db: {image: db, volumes: [./logs:/logs]}, web: {image: plain, volumes_from: ['db:ro']}");
        Assert.Equal((ClaimOf(converted, "db"), ClaimOf(converted, "db", 1)), (ClaimOf(converted), ClaimOf(converted, volume: 1)));
        Assert.Equal(
            ("'/data'", "true"), (converted.Template().At(Mounts + "1/mountPath"), converted.Template().At(Mounts + "1/readOnly")));
        Assert.Equal(("'db'", ""), (converted.Template().At(Notes + "after-started"), converted.Template().At(Notes + "fill-volumes")));
    }

    [Fact]
    public async Task Services_that_are_linked_by_volumes_share_their_claims_and_constraints()
    {
        var converted = await cluster.ApplyAsync($"{Web("./a:/a, ./b:/b")}, a: {{image: plain, volumes: [./a:/a]}}, "
            + "b: {image: plain, volumes: [./b:/b], deploy: {placement: {constraints: [node.labels.disk == ssd]}}}");
        Assert.Equal(
            ("'app-dir-b'", ""), (converted.Template("a").At(Notes + "with-claims"), converted.Template().At(Notes + "with-claims")));
        Assert.Contains("'key':'disk'", converted.Template("a").At("spec/affinity"));
        Assert.Empty(converted.Warnings);
    }

    [Theory]
    [InlineData("/srv/db:/d", "", true)]
    [InlineData("/srv/db:/d", "deploy: {placement: {constraints: [node.labels.disk == ssd]}}", true)]
    [InlineData("'/mnt/films:/d:ro'", "", true)]
    [InlineData("/srv/db:/d", "deploy: {placement: {constraints: [node.hostname == n1]}}", false)]
    [InlineData("/srv/db:/d", "deploy: {mode: global}", false)]
    [InlineData("'/etc/ssl:/d:ro', /var/run/docker.sock:/s", "", false)]
    public async Task A_path_of_the_node_ties_its_service_there(string volumes, string more, bool isTied)
    {
        var converted = await cluster.ApplyAsync(Web(volumes, more));
        Assert.Equal(isTied, converted.Objects.Any(root => root.At("kind") == "'PersistentVolumeClaim'"));
    }

    [Fact]
    public async Task A_service_that_already_runs_is_tied_to_that_node()
    {
        cluster.RunningOn["web"] = "n2";
        await cluster.ApplyAsync(Web("/srv/db:/d"));
        cluster.RunningOn.Clear();
        var converted = await cluster.ApplyAsync(Web("/srv/db:/d"));
        var claim = converted["PersistentVolumeClaim", ClaimOf(converted)];
        Assert.Equal("'n2'", claim.At("metadata/annotations/volume.kubernetes.io~selected-node"));
    }

    [Fact]
    public async Task One_path_on_nodes_with_different_labels_is_two_directories()
    {
        static string On(string label) =>
            $"{{image: plain, volumes: [/srv/db:/d], deploy: {{placement: {{constraints: [node.labels.db == {label}]}}}}}}";
        var converted = await cluster.ApplyAsync($"a: {On("a")}, b: {On("b")}");
        Assert.NotEqual(ClaimOf(converted, "a"), ClaimOf(converted, "b"));
    }

    [Theory, InlineData("b"), InlineData("longer")]
    public async Task An_edit_of_a_large_file_is_reported_with_its_cause(string ending)
    {
        var large = new string('x', 1 << 20);
        await cluster.ApplyAsync(Web("./data:/d"), ("data/model", large + "a"));
        cluster.Stored!["data/model"] = large + "a";
        Assert.Empty((await cluster.ApplyAsync(Web("./data:/d"), ("data/model", large + "a"))).Warnings);

        var edited = await cluster.ApplyAsync(Web("./data:/d"), ("data/model", large + ending));
        Assert.Contains("over 1 MiB", Assert.Single(edited.Warnings));
    }
}
