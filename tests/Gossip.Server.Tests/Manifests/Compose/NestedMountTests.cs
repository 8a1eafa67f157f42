namespace Gossip.Formats.Tests.Compose;

public sealed class NestedMountTests : IDisposable
{
    readonly DirectoryInfo project = Directory.CreateTempSubdirectory("gossip-nested-");

    public void Dispose() => project.Delete(recursive: true);

    [Fact]
    public void A_read_only_copy_has_the_empty_directories_that_are_mount_points_and_warns_of_the_others()
    {
        foreach (var name in (string[])["uploads", "var/cache", "themes", "unused"]) project.CreateSubdirectory($"site/{name}");
        File.WriteAllText(Path.Combine(project.FullName, "site/themes/a.css"), "");
        var file = Path.Combine(project.FullName, "compose.yaml");
        File.WriteAllText(file, """
            name: app
            services:
              web: {image: plain, volumes: ["./site:/site/:ro", "uploads:/site/uploads/", /site/themes], tmpfs: [/site/var/cache]}
            volumes: {uploads: }
            """);

        var converted = Converted.Of(new DiskFiles(), [file]);
        var copy = converted.Template()["spec"]!["volumes"]![0]!;

        Assert.Equal(
            ["files/themes/a.css", "files/uploads/.mount-point", "files/var/cache/.mount-point"],
            (copy["configMap"] ?? copy["secret"])!["items"]!.AsArray().Select(item => (string?)item!["path"]));
        Assert.Contains(converted.Warnings, warning => warning.Contains("without the empty directory unused/: ", StringComparison.Ordinal));
    }
}
