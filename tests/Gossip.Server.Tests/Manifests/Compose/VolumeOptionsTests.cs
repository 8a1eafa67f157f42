using static Gossip.Formats.Tests.Compose.ComposeFile;

namespace Gossip.Formats.Tests.Compose;

public class VolumeOptionsTests
{
    static Converted Mounting(string options) => Web("volumes: ['v:/v']", $"volumes: {{v: {{driver_opts: {{{options}}}}}}}");

    [Theory]
    [InlineData("type: none, device: /srv, o: 'bind,ro'", "true")]
    [InlineData("type: none, device: /srv, o: 'bind,ro,rw,noatime'", "")]
    [InlineData("type: tmpfs, device: tmpfs, o: ro", "true")]
    public void A_read_only_volume_is_mounted_so(string options, string readOnly) =>
        Assert.Equal(readOnly, Mounting(options).Template().At("spec/containers/0/volumeMounts/0/readOnly"));

    [Fact]
    public void A_tmpfs_volume_gets_its_owner_and_mode() => Assert.Equal(
        "'v-0=5:6:700'",
        Mounting("type: tmpfs, device: tmpfs, o: 'uid=5,gid=6,mode=700'").Template().At("metadata/annotations/gossip.dev~tmpfs"));

    [Theory]
    [InlineData("type: none, device: /srv, o: 'bind,nosuid'", "nosuid")]
    [InlineData("type: none, device: /srv, o: bind, size: 1g", "cannot limit")]
    [InlineData("type: tmpfs, device: tmpfs, o: nr_inodes=5", "nr_inodes")]
    public void A_restriction_without_effect_is_an_error(string options, string message) =>
        Assert.Contains(message, Assert.Single(Mounting(options).Errors), StringComparison.Ordinal);
}
