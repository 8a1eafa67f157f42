using System.Text;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Templates;

namespace Gossip.Core.Tests.Network;

public class PodResolverTests
{
    const string Cluster = "nameserver 10.96.0.10;search shop.svc.cluster.local svc.cluster.local cluster.local;options ndots:5;";

    [Fact]
    public void A_dns_config_adds_to_the_machines_file() => Assert.Equal(
        "nameserver 192.0.2.1\nnameserver 192.0.2.2\nsearch lan shop.test\noptions edns0 ndots:2\n",
        PodResolver.Merge(
            "# made by DHCP\nnameserver 192.0.2.1\nsearch lan\noptions ndots:1 edns0\n",
            new PodDns(DnsPolicy.Default, ["192.0.2.2", "192.0.2.1"], ["shop.test"], ["ndots:2"])));

    [Theory]
    [InlineData("", Cluster)]
    [InlineData("\"hostNetwork\":true,", "")]
    [InlineData("\"hostNetwork\":true,\"dnsPolicy\":\"ClusterFirstWithHostNet\",", Cluster)]
    [InlineData("\"dnsPolicy\":\"Default\",", "")]
    [InlineData("\"dnsPolicy\":\"None\",\"dnsConfig\":{\"nameservers\":[\"1.1.1.1\"],\"searches\":[\"a.b\"]},",
        "nameserver 1.1.1.1;search a.b;")]
    [InlineData("\"dnsConfig\":{\"options\":[{\"name\":\"ndots\",\"value\":\"1\"},{\"name\":\"rotate\"}]},",
        "nameserver 10.96.0.10;search shop.svc.cluster.local svc.cluster.local cluster.local;options ndots:1 rotate;")]
    public void A_pod_asks_whom_its_policy_names(string spec, string expected)
    {
        var template = Read(spec, out var problem);
        Assert.True(template is not null, problem.ToString());
        var terms = new NetworkTerms(AddressPlan.Services, AddressPlan.Resolver);
        Assert.Equal(expected, PodResolver.TextFor(template, "shop", terms).Replace('\n', ';'));
    }

    [Theory]
    [InlineData("\"dnsPolicy\":\"None\",", "spec.dnsConfig")]
    [InlineData("\"dnsPolicy\":\"1\",", "spec.dnsPolicy")]
    [InlineData("\"dnsConfig\":{\"searches\":[\"a\\nnameserver 6.6.6.6\"]},", "spec.dnsConfig.searches[0]")]
    [InlineData("\"hostAliases\":[{\"ip\":\"here\",\"hostnames\":[\"a\"]}],", "spec.hostAliases[0].ip")]
    public void What_would_mean_something_else_is_refused(string spec, string field)
    {
        Assert.Null(Read(spec, out var problem));
        Assert.Equal(field, problem.Field);
    }

    static PodTemplate? Read(string spec, out TemplateProblem problem) =>
        PodTemplateReader.TryRead(Encoding.UTF8.GetBytes("{\"spec\":{" + spec + "\"containers\":[{\"name\":\"a\"}]}}"), out problem);
}
