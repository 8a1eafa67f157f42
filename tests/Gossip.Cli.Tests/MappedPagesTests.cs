namespace Gossip.Cli.Tests;

public sealed class MappedPagesTests
{
    [Theory]
    [InlineData("r-xp", 7, 0, 0, true)]
    [InlineData("r--p", 7, 0, 0, true)]
    [InlineData("r--p", 7, 4, 0, false)] // relocated
    [InlineData("r--p", 7, 0, 4, false)] // relocated, and swapped out
    [InlineData("rw-p", 7, 0, 0, false)]
    [InlineData("r-xp", 0, 0, 0, false)] // not a file
    public void Only_pages_that_their_file_can_restore_are_released(string access, int inode, int anonymous, int swap, bool isReleased)
    {
        string[] smaps =
        [
            $"400000-402000 {access} 00000000 fe:00 {inode}      /opt/my tools/gossip", "Rss:      8 kB", $"Anonymous:   {anonymous} kB",
            $"Swap:   {swap} kB", "SwapPss:   0 kB", "VmFlags: rd ex mr mw me sd",
        ];

        Assert.Equal(isReleased ? [(0x400000u, 0x402000u)] : [], MappedPages.Unchanged(smaps));
    }
}
