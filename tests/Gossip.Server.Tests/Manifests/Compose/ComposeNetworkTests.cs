using static Gossip.Formats.Tests.Compose.ComposeFile;

namespace Gossip.Formats.Tests.Compose;

public class ComposeNetworkTests
{
    const string Notes = "metadata/annotations/gossip.dev~";

    [Theory]
    [InlineData("tty: true", "'true'")]
    [InlineData("deploy: {endpoint_mode: dnsrr}", "")]
    [InlineData("network_mode: host", "")]
    public void A_service_has_a_stable_address_unless_its_name_must_lead_to_its_pods(string keys, string stable)
    {
        var converted = Web(keys);
        Assert.Equal(stable, converted["Service", "web"].At(Notes + "stable-ip"));
        Assert.Empty(converted.Warnings);
    }

    [Theory]
    [InlineData("tty: true", Notes + "docker-network", "'true'")]
    [InlineData("hostname: mail", "spec/hostname", "'mail'")]
    [InlineData("hostname: mail.example.com", Notes + "hostname", "'mail.example.com'")]
    [InlineData("domainname: example.com", Notes + "domain", "'example.com'")]
    [InlineData("dns: [192.0.2.1, 192.0.2.2]", Notes + "dns-servers", "'192.0.2.1,192.0.2.2'")]
    [InlineData("extra_hosts: ['host.docker.internal:host-gateway']", Notes + "host-gateway", "'host.docker.internal'")]
    [InlineData("extra_hosts: ['a:192.0.2.1', 'b:192.0.2.1']", "spec/hostAliases", "[{'ip':'192.0.2.1','hostnames':['a','b']}]")]
    [InlineData("networks: [default, proxy]", Notes + "shared-networks", "'proxy'")]
    public void A_key_becomes_a_setting_of_the_pod(string keys, string path, string expected)
    {
        var converted = Web(keys, "  other: {image: a, networks: [proxy]}\nnetworks: {proxy: {external: true}}");
        Assert.Equal(expected, converted.Template().At(path));
        Assert.Empty(converted.Warnings);
    }

    [Theory, InlineData("127.0.0.1"), InlineData("'2001:db8::1'"), InlineData("172.20.0.2")]
    public void A_server_that_the_node_cannot_query_is_left_out(string server)
    {
        var converted = Web($"dns: [{server}, 192.0.2.1]", "  dns: {image: a, networks: {default: {ipv4_address: 172.20.0.2}}}");
        Assert.Equal("'192.0.2.1'", converted.Template().At(Notes + "dns-servers"));
        Assert.Single(converted.Warnings, warning => warning.Contains("dns[0]: has no effect", StringComparison.Ordinal));
    }

    [Fact]
    public void A_host_name_cannot_add_a_line_to_the_hosts_file() =>
        Assert.Contains("is not a host name", Assert.Single(Web("domainname: \"a\\n192.0.2.1 b\"").Errors), StringComparison.Ordinal);

    [Fact]
    public void Two_services_publish_one_number_with_different_protocols()
    {
        var converted = Web("ports: ['53:53']", "  other: {image: a, ports: ['53:53/udp']}");
        Assert.Equal("'UDP'", converted["Service", "other-published"].At("spec/ports/0/protocol"));
    }

    [Fact]
    public void A_long_range_is_one_port_on_each_side_of_those_that_the_nodes_need()
    {
        var converted = Web("ports: ['49152-65535:49152-65535/udp', '10000-10100:10000-10100']");
        var published = converted["Service", "web-published"];
        Assert.Equal("'49152-51819/udp,51821-65535/udp,10000-10100/tcp'", published.At(Notes + "port-ranges"));
        Assert.Equal("{'name':'udp-51821','port':51821,'protocol':'UDP'}", published.At("spec/ports/1"));
        Assert.Equal("{'port':10000,'endPort':10100}", converted["NetworkPolicy", "app-service-web"].At("spec/ingress/0/ports/2"));
        Assert.Contains("leaves out 1 of its ports, from 51820", Assert.Single(converted.Warnings), StringComparison.Ordinal);
    }

    [Theory, InlineData("tcp"), InlineData("sctp")]
    public void A_range_that_fits_is_listed_port_by_port(string protocol)
    {
        var published = Web($"ports: ['21100-21150:21100-21150/{protocol}']")["Service", "web-published"];
        Assert.Equal(("21150", ""), (published.At("spec/ports/50/port"), published.At(Notes + "port-ranges")));
    }

    [Fact]
    public void A_range_of_node_ports_is_listed_port_by_port()
    {
        var converted = Web("ports: ['30000-30100:30000-30100']");
        Assert.Equal("30100", converted["Service", "web-nodeport"].At("spec/ports/100/nodePort"));
        Assert.Empty(converted.Warnings);
    }
}
