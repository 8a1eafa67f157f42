namespace Gossip.Cli.Tests;

public sealed class ResidentCodeTests
{
    [Fact]
    public void Only_read_only_mappings_of_files_are_locked()
    {
        string[] maps =
        [
            "1000-3000 r--p 00000000 fe:00 11       /usr/bin/gossip",
            "3000-8000 r-xp 00002000 fe:00 11       /opt/my programs/gossip",
            "8000-9000 rw-p 00007000 fe:00 11       /usr/bin/gossip",
            "9000-a000 r-xs 00000000 00:01 12       /memfd:doublemapper (deleted)",
            "a000-b000 r-xp 00000000 00:00 0        [vdso]",
            "b000-c000 r-xp 00000000 00:00 0 ",
            "c000-f000 ---p 00000000 00:00 0 ",
        ];

        var locked = ResidentCode.ReadOnlyFiles(maps).Select(one => ((int)one.Start, (int)one.Length));

        Assert.Equal([(0x1000, 0x2000), (0x3000, 0x5000)], locked);
    }
}
