using System.Text;
using Gossip.Formats.Input;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Formats.Tests;

public sealed class InputFilesTests
{
    const string Manifest = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n";
    const string ComposeFile = "# shop\nservices:\n  web: {image: nginx}\n";
    const string Unit = "# web\n\n; more\n[Service]\nExecStart=/bin/true\n";
    const string Workload = "apiVersion: score.dev/v1b1\nmetadata: {name: a}\ncontainers: {main: {image: nginx}}\n";
    const string Component = "apiVersion: gossip.dev/v1\nkind: Component\nmetadata: {name: a}\n";

    [Theory]
    [InlineData("a.yaml", Manifest, "kubernetes")]
    [InlineData("compose.yaml", Manifest, "kubernetes")]
    [InlineData("score.yaml", Manifest, "kubernetes")]
    [InlineData("a.yaml", "metadata: {name: a}", "kubernetes")]
    [InlineData("stack.txt", ComposeFile, "compose")]
    [InlineData("a.json", """{"services": {"web": {"image": "nginx"}}}""", "compose")]
    [InlineData("prod.yaml", "services:\n  web:\n    ports: !reset []\n", "compose")]
    [InlineData("docker-compose.prod.yml", "servces: {}", "compose")]
    [InlineData("web.service", "nonsense", "unit")]
    [InlineData("web.socket", "[Socket]", "unit")]
    [InlineData("web", Unit, "unit")]
    [InlineData("web", "# old Mac\r[Service]\rExecStart=/bin/true\r", "unit")]
    [InlineData("a.yaml", Workload, "score")]
    [InlineData("a.yaml", "containers: {main: {image: nginx}}", "score")]
    [InlineData("a.yaml", $"{Component}---\n{Manifest}---\n---\n{Workload}", "kubernetes score score")]
    public void A_format_is_recognised_in_every_encoding(string name, string text, string formats)
    {
        foreach (var encoding in (Encoding[])[Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF32])
            foreach (var variant in (string[])[text, $"\uFEFF{text}", $"\uFEFF{text.ReplaceLineEndings("\r\n")}"])
                Assert.Equal(formats, FormatsOf(InputFiles.Read([name], new MemoryFiles().Add(name, encoding.GetBytes(variant)))));
    }

    [Fact]
    public void A_directory_with_a_Compose_file_is_that_project()
    {
        var files = new MemoryFiles().Add("shop/prometheus.yml", "global: {}").Add("shop/compose.override.yaml", ComposeFile)
            .Add("shop/compose.yaml", ComposeFile);

        var input = InputFiles.Read(["shop"], files);

        Assert.Equal(["compose.yaml", "compose.override.yaml"], input.Compose.Select(file => file.Name));
        Assert.EndsWith("prometheus.yml", Assert.Single(input.Diagnostics.Warnings).Source);
    }

    [Fact]
    public void Units_in_a_directory_are_applied_only_if_it_has_no_manifests()
    {
        var files = new MemoryFiles().Add("all/a.service", Unit).Add("all/b.timer", Unit).Add("all/README.md", "");
        Assert.Equal("unit unit", FormatsOf(InputFiles.Read(["all"], files)));

        var mixed = InputFiles.Read(["all"], files.Add("all/compose.yaml", Manifest));

        Assert.Equal("kubernetes", FormatsOf(mixed));
        Assert.Equal(2, mixed.Diagnostics.Warnings.Count);
    }

    [Fact]
    public void An_instance_without_a_file_is_read_from_its_template() =>
        Assert.Equal("web@1.service",
            Assert.Single(InputFiles.Read(["u/web@1.service"], new MemoryFiles().Add("u/web@.service", Unit)).Units).Name);

    [Theory]
    [InlineData("missing.yaml", "does not exist")]
    [InlineData("empty.yaml", "contains no object")]
    [InlineData("notes", "has no file that ends in")]
    [InlineData("latin.service", "is not valid UTF-8 text")]
    [InlineData("large.service", "is larger than 4 MiB")]
    [InlineData("large.yaml", "is larger than 4 MiB")]
    public void What_cannot_be_read_is_an_error(string path, string message)
    {
        var large = $"{ComposeFile}#{new string('a', SourceFile.MaxBytes)}";
        var files = new MemoryFiles().Add("empty.yaml", "# nothing\n").Add("notes/a.txt", "").Add("latin.service", [0x5B, 0xE4, 0x5D]);

        var input = InputFiles.Read([path], path.StartsWith("large") ? files.Add(path, large) : files);

        Assert.Contains(message, Assert.Single(input.Diagnostics.Errors).ToString());
    }

    [Fact]
    public void The_cluster_scoped_kinds_are_those_of_the_API() =>
        Assert.All(ServedKinds.All, kind => Assert.Equal(!kind.Namespaced, ObjectMeta.IsClusterScoped(kind.Kind)));

    static string FormatsOf(InputFiles input)
    {
        Assert.Empty(input.Diagnostics.Errors);
        return string.Join(' ', (string[])[
            .. input.Kubernetes.Select(_ => "kubernetes"), .. input.Compose.Select(_ => "compose"),
            .. input.Units.Select(_ => "unit"), .. input.Score.Select(_ => "score")]);
    }
}
