using System.Text;
using Gossip.Images.Formats;

namespace Gossip.Images.Tests;

public sealed class FormatTests
{
    [Theory]
    [InlineData("linux/amd64", "unknown/unknown windows/amd64 linux/386 linux/amd64/v3 linux/amd64", "linux/amd64")]
    [InlineData("linux/amd64", "linux/arm64 linux/x86_64", "linux/x86_64")]
    [InlineData("linux/amd64", "linux/amd64/v1 linux/amd64", "linux/amd64/v1")]
    [InlineData("linux/amd64", "linux/arm64 linux/386", "linux/386")]
    [InlineData("linux/amd64", "unknown/unknown linux/arm64 linux/amd64/v4 linux/amd64/fast", null)]
    [InlineData("linux/amd64", "none linux/amd64", "linux/amd64")]
    [InlineData("linux/amd64", "linux/s390x none", "none")]
    [InlineData("linux/arm64", "linux/arm/v7 linux/arm64/v9 linux/arm64/v8", "linux/arm64/v8")]
    [InlineData("linux/arm64", "linux/arm/v6 linux/arm/v7", "linux/arm/v7")]
    [InlineData("linux/arm/v7", "linux/arm64 linux/arm/v5 linux/arm/v6", "linux/arm/v6")]
    [InlineData("linux/arm/v6", "linux/arm linux/arm/v7", null)]
    public void The_closest_entry_of_an_index_is_chosen(string machine, string offered, string? expected)
    {
        var entries = offered.Split(' ')
            .Select(name => new Descriptor(MediaTypes.OciManifest, Digest.Of([]), 0) { Platform = Parse(name) });

        Assert.Equal(expected, Parse(machine)!.Choose(entries) is { } chosen ? $"{chosen.Platform?.ToString() ?? "none"}" : null);
    }

    [Theory]
    [InlineData("linux/amd64/v8", true)]
    [InlineData("/", true)]
    [InlineData("linux/arm64", false)]
    [InlineData("windows/amd64", false)]
    public void A_single_image_needs_the_system_and_the_architecture(string image, bool runs) =>
        Assert.Equal(runs, new Platform("linux", "amd64").CanRun(Parse(image)!));

    [Fact]
    public void A_configuration_is_read_as_engines_read_it()
    {
        var config = ImageConfig.Parse("""
            {"os":"linux","architecture":"arm","variant":"v6","rootfs":{"diff_ids":null},
             "config":{"user":"1:2","Entrypoint":null,"Cmd":"run","Env":["A=b"],"Volumes":{"/data":{}},"StopSignal":"SIGQUIT"}}
            """u8.ToArray());

        var settings = config.Settings;
        Assert.Equal("linux/arm/v6", $"{config.Platform}");
        Assert.Equal(("1:2", "", "SIGQUIT"), (settings.User, settings.WorkingDirectory, settings.StopSignal));
        Assert.Equal(
            ["run", "A=b", "/data"], settings.Entrypoint.Concat(settings.Command).Concat(settings.Environment).Concat(settings.Volumes));
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("[]")]
    [InlineData("""{"rootfs":{"diff_ids":["sha256:../x"]}}""")]
    [InlineData("""{"rootfs":{},"config":{"Cmd":7}}""")]
    public void A_malformed_configuration_is_rejected(string json) =>
        Assert.Throws<InvalidDataException>(() => ImageConfig.Parse(Encoding.UTF8.GetBytes(json)));

    static Platform? Parse(string text) =>
        text.Split('/') is [var os, var architecture, .. var variant] ? new Platform(os, architecture, string.Concat(variant)) : null;
}
