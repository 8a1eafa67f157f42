using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Tests.Network;

public class NameTableTests
{
    static Ipv4 Ip(string text) => Ipv4.TryParse(text)!.Value;

    readonly NameTable names = new(
    [
        new ServiceName("shop", "web", Ip("10.96.5.5"), "", [new NamedPort("http", PortProtocol.Tcp, 80)],
            [new NamedHost("100-64-0-2", Ip("100.64.0.2"))]),
        new ServiceName("shop", "db", null, "", [new NamedPort("sql", PortProtocol.Tcp, 5432)],
            [new NamedHost("db-0", Ip("100.64.0.3")), new NamedHost("db-1", Ip("100.64.2.3"))]),
        new ServiceName("shop", "mail", null, "smtp.example.org", [], []),
    ]);

    [Theory]
    [InlineData("web.shop.svc.cluster.local", "10.96.5.5")]
    [InlineData("WEB.shop.svc.Cluster.Local", "10.96.5.5")]
    [InlineData("db.shop.svc.cluster.local", "100.64.0.3 100.64.2.3")]
    [InlineData("db-1.db.shop.svc.cluster.local", "100.64.2.3")]
    [InlineData("_http._tcp.web.shop.svc.cluster.local", "web.shop.svc.cluster.local:80")]
    [InlineData("_sql._tcp.db.shop.svc.cluster.local", "db-0.db.shop.svc.cluster.local:5432 db-1.db.shop.svc.cluster.local:5432")]
    [InlineData("5.5.96.10.in-addr.arpa", "web.shop.svc.cluster.local")]
    [InlineData("3.2.64.100.in-addr.arpa", "db-1.db.shop.svc.cluster.local")]
    [InlineData("mail.shop.svc.cluster.local", "smtp.example.org")]
    [InlineData("100-64-9-9.shop.pod.cluster.local", "100.64.9.9")]
    [InlineData("shop.svc.cluster.local", "")] // others are below it: it is there, and has nothing itself
    [InlineData("none.shop.svc.cluster.local", null)]
    [InlineData("1-2-3.shop.pod.cluster.local", null)]
    public void A_name_leads_where_Kubernetes_says(string name, string? expected)
    {
        var answer = names.Find(name);
        Assert.Equal(expected, answer is null ? null : string.Join(' ',
        [
            .. answer.Addresses.Select(address => address.ToString()),
            .. answer.Targets.Where(_ => answer.Addresses.IsEmpty).Select(target => $"{target.Host}:{target.Port}"),
            .. answer.Pointers.Append(answer.Alias).Where(text => text.Length > 0),
        ]));
    }

    [Theory]
    [InlineData("web.shop.svc.cluster.local", true), InlineData("cluster.local", true), InlineData("1.0.96.10.in-addr.arpa", true)]
    [InlineData("example.org", false), InlineData("notcluster.local", false), InlineData("1.0.0.10.in-addr.arpa", false)]
    public void The_cluster_answers_for_its_own_names_only(string name, bool isOurs) => Assert.Equal(isOurs, names.IsOurs(name));
}
