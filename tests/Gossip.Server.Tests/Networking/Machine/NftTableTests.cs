using System.Diagnostics;
using Gossip.Core.Primitives;
using Gossip.Networking.Machine;

namespace Gossip.Networking.Tests.Machine;

/// <summary>The real nft lists each table, in a network namespace of its own.</summary>
[SystemTest]
public sealed class NftTableTests
{
    [Theory]
    [InlineData("tcp dport 7373 accept", true)]
    [InlineData("tcp dport { 22, 7000-8000 } counter accept", true)]
    [InlineData("meta l4proto { tcp, udp } th dport 7373 accept", true)]
    [InlineData("meta l4proto { sctp, udp } th dport 7373 accept", false)]
    [InlineData("udp dport 7373 accept comment \"not tcp\"", false)]
    [InlineData("tcp dport 7373 drop comment \"never accept\"", false)]
    [InlineData("tcp dport != 7373 accept", false)]
    [InlineData("tcp sport 7373 accept", false)]
    public async Task A_port_is_open_if_a_rule_accepts_it(string rule, bool isOpen) =>
        Assert.Equal(isOpen, (await ListAsync(rule)).Accepts(7373, "tcp"));

    [Theory]
    [InlineData("policy drop", true)]
    [InlineData("tcp dport 22 reject", true)]
    [InlineData("ct state vmap { invalid : drop, established : accept }", true)]
    [InlineData("log prefix \"no drop\" accept", false)]
    public async Task A_table_may_block_if_it_has_such_a_verdict(string rule, bool mayBlock) =>
        Assert.Equal(mayBlock, (await ListAsync(rule)).MayBlock);

    [Fact]
    public async Task The_rules_that_let_pods_through_are_recognized()
    {
        var table = await ListAsync("meta mark and 0x1000 != 0 accept; ip saddr { 10.0.0.1, 110.64.0.0/16 } accept");

        Assert.True(table.TestsMark(0x1000));
        Assert.False(table.TestsMark(0x100));
        Assert.True(table.Names(Ipv4Range.TryParse("110.64.0.0/16")!.Value));
        Assert.False(table.Names(Ipv4Range.TryParse("10.64.0.0/16")!.Value));
    }

    [Fact]
    public void A_table_that_cannot_be_read_may_block() => Assert.True(new NftTable("").MayBlock);

    [Fact]
    public async Task A_port_in_a_named_set_is_open()
    {
        var table = await ListAsync(
            "tcp dport @open accept",
            "set open { type inet_service; flags interval; elements = { 22, 7000-8000 }; }; "
            + "set unused { type inet_service; elements = { 80 }; };");

        Assert.Equal((true, true, false), (table.Accepts(22, "tcp"), table.Accepts(7373, "tcp"), table.Accepts(80, "tcp")));
    }

    [Fact]
    public async Task The_fingerprint_changes_with_rules_and_not_with_traffic()
    {
        static async Task<string> FingerprintAsync(int bytes, string verdict) => (await ListAsync(
            $"counter name c; quota name q; counter packets 1 bytes {bytes}; quota 10 mbytes used {bytes} bytes {verdict}",
            $"counter c {{ packets 1 bytes {bytes}; }}; quota q {{ 10 mbytes used {bytes} bytes; }};")).Fingerprint;

        var first = await FingerprintAsync(100, "accept");

        Assert.Equal(first, await FingerprintAsync(200, "accept"));
        Assert.NotEqual(first, await FingerprintAsync(100, "drop"));
    }

    static async Task<NftTable> ListAsync(string rules, string objects = "")
    {
        var nft = SystemTool.Find("nft");
        Assert.SkipUnless(nft is not null && Environment.IsPrivilegedProcess, "needs root and nft");
        var directory = Directory.CreateTempSubdirectory("gossip-nft-").FullName;
        try
        {
            var table = $"table inet wall {{ {objects} chain in {{ type filter hook input priority 0; {rules}; }}; }}";
            await File.WriteAllTextAsync($"{directory}/rules", table);
            var script = $"#!/bin/sh\nexec unshare --net sh -c '$0 -f {directory}/rules && $0 \"$@\"' {nft.Program} \"$@\"\n";
            // A file that this process has had open for writing may be busy when it is executed.
            var writer = new ProcessStartInfo("sh", ["-c", "cat >$0; chmod +x $0", $"{directory}/nft"]);
            await ProgramRunner.RunAsync(writer, TestTimeout.Hang, script);
            var isolated = new SystemTool($"{directory}/nft");
            Assert.Equal("", (await isolated.RunAsync(["list", "tables"])).Problem);
            return await NftTable.ReadAsync(isolated, "inet", "wall");
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }
}
