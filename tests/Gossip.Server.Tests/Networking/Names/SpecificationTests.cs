using System.Net;
using ARSoft.Tools.Net;
using ARSoft.Tools.Net.Dns;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Networking.Names;
using CNameRecord = ARSoft.Tools.Net.Dns.CNameRecord;
using NsRecord = ARSoft.Tools.Net.Dns.NsRecord;
using PtrRecord = ARSoft.Tools.Net.Dns.PtrRecord;
using SrvRecord = ARSoft.Tools.Net.Dns.SrvRecord;
using TxtRecord = ARSoft.Tools.Net.Dns.TxtRecord;

namespace Gossip.Networking.Tests.Names;

/// <summary>Each record of Kubernetes' DNS specification, from a real server. <c>~</c> stands for <c>shop.svc.cluster.local.</c></summary>
public sealed class SpecificationTests : IDisposable
{
    const string Shop = "shop.svc.cluster.local.";

    readonly NameServer server;
    readonly DnsClient client;

    public SpecificationTests()
    {
        TestSystem.RequireLinux(TestSystem.LoopbackRange);
        var at = new IPEndPoint(new IPAddress([127, 54, (byte)Random.Shared.Next(256), (byte)Random.Shared.Next(1, 255)]), 1053);
        server = new NameServer(at, () => []);
        client = new DnsClient([at.Address], [new UdpClientTransport(at.Port), new TcpClientTransport(at.Port)], true, 20_000);
        static NamedHost Host(string name, uint last, ushort port = 5432) => new(name, new Ipv4(0x0A30_0000 + last)) { Ports = [port] };
        static ServiceName Alias(string name, string target) => new("shop", name, null, target, [], []);
        NamedPort sql = new("sql", PortProtocol.Tcp, 5432);
        server.Use(new NameTable(
        [
            new("shop", "web", Ipv4.TryParse("10.96.5.5"), "", [new NamedPort("http", PortProtocol.Tcp, 80)], []),
            new("shop", "db", null, "", [sql], [Host("db-0", 2), Host("db-1", 3, 6432)]),
            new("shop", "reads", null, "", [sql], [Host("10-48-0-3", 3), Host("10-48-0-4", 4)]),
            new("shop", "bare", null, "", [], [new NamedHost("one", new Ipv4(0x0A30_0005))]),
            new("shop", "empty", null, "", [sql], []),
            new("shop", "many", null, "", [sql], [.. Enumerable.Range(0, 120).Select(i => Host($"m-{i}", 256 + (uint)i))]),
            Alias("old", $"web.{Shop}"), Alias("older", $"old.{Shop}"[..^1]), Alias("loop", $"loop.{Shop}"), Alias("far", "example.test"),
        ]));
    }

    [Theory]
    [InlineData("dns-version.cluster.local.", RecordType.Txt, "1.1.0")]
    [InlineData("kubernetes.default.svc.cluster.local.", RecordType.A, "10.96.0.1")]
    [InlineData("kube-dns.kube-system.svc.cluster.local.", RecordType.A, "10.96.0.10")]
    [InlineData("_https._tcp.kubernetes.default.svc.cluster.local.", RecordType.Srv, "kubernetes.default.svc.cluster.local.:443")]
    [InlineData("10.0.96.10.in-addr.arpa.", RecordType.Ptr, "kube-dns.kube-system.svc.cluster.local.")]
    [InlineData("WEB.~", RecordType.A, "10.96.5.5")]
    [InlineData("web.~", RecordType.Aaaa, "")]
    [InlineData("_http._tcp.web.~", RecordType.Srv, "web.~:80")]
    [InlineData("_http._udp.web.~", RecordType.Srv, "NxDomain")]
    [InlineData("5.5.96.10.in-addr.arpa.", RecordType.Ptr, "web.~")]
    [InlineData("db.~", RecordType.A, "10.48.0.2 10.48.0.3")]
    [InlineData("db-1.db.~", RecordType.A, "10.48.0.3")]
    [InlineData("_sql._tcp.db.~", RecordType.Srv, "db-0.db.~:5432 db-1.db.~:6432")]
    [InlineData("db.~", RecordType.Srv, "db-0.db.~:5432 db-1.db.~:6432")]
    [InlineData("bare.~", RecordType.Srv, "one.bare.~:0")]
    [InlineData("3.0.48.10.in-addr.arpa.", RecordType.Ptr, "db-1.db.~")]
    [InlineData("4.0.48.10.in-addr.arpa.", RecordType.Ptr, "10-48-0-4.reads.~")]
    [InlineData("empty.~", RecordType.A, "NxDomain")]
    [InlineData("_sql._tcp.empty.~", RecordType.Srv, "NxDomain")]
    [InlineData("far.~", RecordType.A, "example.test.")]
    [InlineData("older.~", RecordType.A, "10.96.5.5 old.~ web.~")]
    [InlineData("older.~", RecordType.CName, "old.~")]
    [InlineData("loop.~", RecordType.A, "ServerFailure")]
    [InlineData("10-48-9-9.shop.pod.cluster.local.", RecordType.A, "10.48.9.9")]
    [InlineData("cluster.local.", RecordType.Ns, "ns.dns.cluster.local.")]
    [InlineData("~", RecordType.A, "")]
    public async Task A_name_has_its_records(string name, RecordType type, string expected)
    {
        var response = await QueryAsync(name, type);
        var found = response.ReturnCode != ReturnCode.NoError
            ? response.ReturnCode.ToString()
            : string.Join(' ', response.AnswerRecords.Select(TextOf).Order(StringComparer.Ordinal));
        Assert.Equal(expected, found.Replace(Shop, "~", StringComparison.Ordinal));
    }

    [Theory, InlineData(RecordType.A), InlineData(RecordType.Srv)]
    public async Task A_response_too_large_for_a_datagram_arrives_whole_and_in_a_new_order(RecordType type)
    {
        var (first, second) = (await QueryAsync("many.~", type), await QueryAsync("many.~", type));
        Assert.Equal(120, first.AnswerRecords.Count);
        Assert.NotEqual(first.AnswerRecords.Select(TextOf), second.AnswerRecords.Select(TextOf));
    }

    async Task<DnsMessage> QueryAsync(string name, RecordType type) =>
        (await client.ResolveAsync(DomainName.Parse(name.Replace("~", Shop, StringComparison.Ordinal)), type))!;

    static string TextOf(DnsRecordBase record) => record switch
    {
        ARecord one => one.Address.ToString(),
        SrvRecord one => $"{one.Target}:{one.Port}",
        PtrRecord one => one.PointerDomainName.ToString(),
        CNameRecord one => one.CanonicalName.ToString(),
        NsRecord one => one.NameServer.ToString(),
        _ => ((TxtRecord)record).TextData,
    };

    public void Dispose()
    {
        ((IDisposable)client).Dispose();
        server.Dispose();
    }
}
