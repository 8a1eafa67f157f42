using System.Text.Json.Nodes;
using Gossip.Formats.Compose.Sites;
using Gossip.Kubernetes.Ingresses;
using Gossip.Kubernetes.Manifests;
using static Gossip.Formats.Tests.Compose.ComposeFile;

namespace Gossip.Formats.Tests.Compose;

public sealed class ComposeSiteTests
{
    const string Router = "traefik.http.routers.", Middleware = "traefik.http.middlewares.";
    const string Port = "traefik.http.services.web.loadbalancer.server.port=80", Shop = $"{Router}web.rule=Host(`shop.example`)";

    static string Labels(params string[] labels) =>
        $"labels: [{string.Join(", ", labels.Select(label => $"'{label.Replace("'", "''")}'"))}]";

    static JsonObject[] Ingresses(Converted converted) => [.. converted.Valid().Objects.Where(root => root["kind"].AsText() == "Ingress")];

    static string Sites(Converted converted) => string.Join(", ", converted.Valid().Conversion.Objects
        .Where(manifest => manifest.Kind == "Ingress")
        .SelectMany(manifest => Kubernetes.Kinds.IngressKind.Instance.Outlook(manifest, null, [])));

    [Theory]
    [InlineData("shop.example:8000/https", "https://shop.example/ to web:8000")]
    [InlineData("Shop.Example:8000", "https://shop.example/ to web:8000")]
    [InlineData("shop.example:443:8000/https", "https://shop.example/ to web:8000")]
    [InlineData("shop.example:80/http, api.example:81", "https://api.example/ to web:81, http://shop.example/ to web:80")]
    [InlineData("shop.example:80/http, shop.example:80/https", "https://shop.example/ to web:80")]
    public void An_entry_of_x_ports_is_a_site(string entries, string sites) => Assert.Equal(sites, Sites(Web($"x-ports: [{entries}]")));

    [Fact]
    public void A_site_orders_its_certificate_and_opens_no_port()
    {
        var converted = Web("x-ports: [shop.example:8000]");

        var ingress = Assert.Single(Ingresses(converted));
        Assert.Equal("[{'hosts':['shop.example'],'secretName':'shop.example-tls'}]", ingress.At("spec/tls"));
        Assert.Equal(("true", "'gossip'"), (ingress.Annotation("kubernetes.io/tls-acme"), ingress.At("spec/ingressClassName")));
        Assert.Equal("[{'containerPort':8000}]", converted.Template().At("spec/containers/0/ports"));
        Assert.Equal(
            ["Deployment", "Ingress", "NetworkPolicy", "Service"], converted.Objects.Select(root => root["kind"].AsText()).Order());
        Assert.Equal("true", converted["NetworkPolicy", "app-network-default"].Annotation("gossip.dev/admits-ingress"));
    }

    [Fact]
    public void A_host_port_of_x_ports_opens_on_the_pods_node() => Assert.Equal(
        "[{'containerPort':53,'protocol':'UDP','hostPort':5353}]", Web("x-ports: [5353:53/udp@host]")
            .Template().At("spec/containers/0/ports"));

    [Theory]
    [InlineData("8000/https", "names no domain")]
    [InlineData("':8000'", "empty host name")]
    [InlineData("5432:5432/tcp", "publish it under 'ports'")]
    [InlineData("shop.example:8443:80", "outer port 8443")]
    [InlineData("shop.example", "is not a site")]
    [InlineData("192.0.2.1:80", "where a domain name belongs")]
    [InlineData("shop.example:80, shop.example:81", "and so does")]
    public void An_entry_that_is_no_site_is_an_error(string entries, string cause) =>
        Assert.Contains(Web($"x-ports: [{entries}]").Errors, error => error.Contains(cause));

    [Theory]
    [InlineData("Host(`a.example`)", "a.example/")]
    [InlineData("Host(`A.example`, `b.example`)", "a.example/ b.example/")]
    [InlineData("Host(\"a.example\") || Host(`a.example`)", "a.example/")]
    [InlineData("(Host(`a.example`) || Host(`b.example`)) && PathPrefix(`/x`)", "a.example/x b.example/x")]
    [InlineData("Host(`a.example`) || Host(`b.example`) && Path(`/x`)", "a.example/ b.example/x=")]
    public void A_rule_is_multiplied_out(string rule, string routes) =>
        Assert.Equal(routes, string.Join(' ', TraefikRule.Parse(rule)
            .Select(route => $"{route.Host}{route.Path}{(route.IsExact ? "=" : "")}")));

    [Theory]
    [InlineData("Host(`a.example`) && !ClientIP(`10.0.0.1`)", "negation")]
    [InlineData("Host(`a.example`) && Header(`X-Key`, `1`)", "matcher Header")]
    [InlineData("PathPrefix(`/`)", "every host")]
    [InlineData("Host(`a.example`) && PathPrefix(`/{id}`)", "where a path belongs")]
    [InlineData("Host(`a.example`) && Host(`b.example`)", "two hosts")]
    [InlineData("Host(`a.example`", "incomplete")]
    [InlineData("Host('a.example')", "unexpected '")]
    [InlineData("Host(``)", "empty host name")]
    [InlineData("(((((((((((((((((((Host(`a.example`)", "levels of parentheses")]
    public void A_rule_that_an_Ingress_cannot_match_names_the_cause(string rule, string cause) =>
        Assert.Contains(cause, Assert.Throws<FormatException>(() => TraefikRule.Parse(rule)).Message);

    [Fact]
    public void Labels_count_on_the_container_and_under_deploy()
    {
        Assert.Equal("https://shop.example/ to web:80", Sites(Web(Labels(Shop, Port))));
        Assert.Equal("https://shop.example/ to web:80", Sites(Web($"deploy: {{{Labels(Shop, Port)}}}")));
        Assert.Equal("https://shop.example/ to web:81", Sites(Web($"expose: ['90', '53/udp', '81'], {Labels(Shop)}")));
        Assert.Equal("", Sites(Web(Labels(Shop, Port, "traefik.enable=false"))));
    }

    [Theory]
    [InlineData("priority=1", true, true)]
    [InlineData("entrypoints=web,websecure", true, true)]
    [InlineData("entrypoints=websecure", true, false)]
    [InlineData("tls.certResolver=le", true, false)]
    [InlineData("entrypoints=web", false, false)]
    public void The_router_decides_on_HTTPS(string setting, bool hasTls, bool isOptional)
    {
        var ingress = Assert.Single(Ingresses(Web(Labels(Shop, Port, $"{Router}web.{setting}"))));

        Assert.Equal((hasTls, isOptional), (ingress.At("spec/tls") != "", new IngressOptions(ingress, "app").HasOptionalTls));
    }

    [Fact]
    public void A_plain_router_that_only_redirects_is_left_to_the_Ingress() => Assert.Equal(
        "https://shop.example/ to web:80", Sites(Web(Labels(
        Shop, Port, $"{Router}web.tls=true", $"{Router}plain.rule=Host(`shop.example`)", $"{Router}plain.entrypoints=web",
        $"{Router}plain.middlewares=to-https@file"))));

    [Theory]
    [InlineData($"{Router}web.middlewares=m", $"{Middleware}m.basicauth.users=ann:hash", "asks for basicauth.users")]
    [InlineData($"{Router}web.middlewares=m@docker", $"{Middleware}m.forwardAuth.address=http://sso", "asks for forwardAuth.address")]
    [InlineData($"{Router}web.Middlewares=m", $"{Middleware}m.chain.middlewares=sso@file", "names the middleware sso@file")]
    [InlineData($"{Router}web.middlewares=m", $"{Middleware}m.ipallowlist.sourcerange=", "must be addresses")]
    [InlineData($"{Router}web.middlewares=m", $"{Middleware}m.headers.allowedhosts=a.example", "asks for headers.allowedhosts")]
    [InlineData($"{Router}web.middlewares=m", $"{Middleware}m.headers.customRequestHeaders.A=$$host", "cannot apply")]
    [InlineData($"{Router}web.middleware=m", "a=b", "check its spelling")]
    [InlineData("traefik.http.router.web.middlewares=m", "a=b", "check its spelling")]
    [InlineData("traefik.https.routers.web.middlewares=m", "a=b", "check its spelling")]
    [InlineData("traefik.frontend.auth.basic=ann:hash", "a=b", "restriction of Traefik 1")]
    [InlineData("traefik.constraint-label=traefik-internal", "a=b", "may be private")]
    [InlineData($"{Router}wbe.middlewares=m", "a=b", "has no rule")]
    [InlineData($"{Router}web.tls.options=clients@file", "a=b", "asks for tls.options")]
    [InlineData($"{Router}web.entrypoints=vpn", "a=b", "may be private")]
    [InlineData($"{Router}web.service=api@internal", "a=b", "names the Traefik service")]
    [InlineData("traefik.tcp.routers.db.rule=HostSNI(`*`)", "a=b", "only HTTP")]
    [InlineData($"{Router}web.priority=99", $"{Router}api.rule=Host(`shop.example`) && PathPrefix(`/api`)", "lower priority")]
    public void What_may_protect_a_site_is_never_dropped(string one, string other, string cause)
    {
        var converted = Web(Labels(Shop, Port, one, other));

        Assert.Contains(converted.Errors, error => error.Contains(cause));
        Assert.Empty(converted.Objects);
    }

    [Fact]
    public void A_path_that_Traefik_closes_by_a_longer_rule_is_not_opened() => Assert.Contains("lower priority", Assert.Single(Web(Labels(
        $"{Shop} || Host(`www.shop.example`) || Host(`shop.test`)", Port, $"{Router}web.middlewares=ip",
        $"{Middleware}ip.ipallowlist.sourcerange=10.0.0.0/8", $"{Router}open.rule=Host(`shop.example`) && PathPrefix(`/a`)")).Errors));

    [Fact]
    public void A_plain_router_with_a_middleware_is_never_replaced_by_an_open_one_over_plain_HTTP()
    {
        var ingress = Assert.Single(Ingresses(Web(Labels(
            Shop, Port, $"{Router}plain.rule=Host(`shop.example`)", $"{Router}plain.entrypoints=web",
            $"{Router}plain.middlewares=login"))));

        Assert.Equal((true, false), (ingress.At("spec/tls") != "", new IngressOptions(ingress, "app").HasOptionalTls));
    }

    [Fact]
    public async Task A_user_who_cannot_see_a_shared_networks_proxy_publishes_only_what_was_checked_before()
    {
        var web = $"web: {{image: plain, networks: [proxy], {Labels(Shop, Port)}}}";
        var cluster = new FakeProjectCluster { Rest = "networks: {proxy: {external: true}}", ShowsOthers = false };
        var blind = await cluster.ApplyAsync(web);
        cluster.ShowsOthers = true;
        await cluster.ApplyAsync(web);
        cluster.ShowsOthers = false;

        Assert.Empty(Ingresses(blind));
        Assert.Contains("you may not see", Assert.Single(blind.Warnings));
        Assert.Single(Ingresses(await cluster.ApplyAsync(web)));
    }

    [Fact]
    public void A_Caddy_configuration_is_never_dropped_silently()
    {
        Assert.Contains("name the site in `x-ports`", Assert.Single(Web("x-caddy: Caddyfile").Warnings));
        Assert.Contains("may protect the site", Assert.Single(Web("x-caddy: Caddyfile, x-ports: [shop.example:80]").Errors));
    }

    [Fact]
    public void Middlewares_become_options_that_the_Ingress_enforces()
    {
        var ingress = Assert.Single(Ingresses(Web(Labels(
            $"{Router}web.rule=Host(`shop.example`) && PathPrefix(`/v1.0`)", Port, $"{Router}web.middlewares=ip,strip,safe",
            $"{Middleware}ip.ipAllowList.sourceRange=10.0.0.0/8, 192.0.2.7", $"{Middleware}strip.stripprefix.prefixes=/v1.0",
            $"{Middleware}safe.headers.stsSeconds=60", $"{Middleware}safe.headers.contentSecurityPolicy=default-src 'self'; img-src *",
            $"{Middleware}safe.headers.customRequestHeaders.X-Forwarded-Proto=https"))));

        var options = new IngressOptions(ingress, "app");
        Assert.Equal((null, 0, 0), (options.Problem, options.Warnings.Count, options.Unenforced.Count));
        Assert.True(options.Access.Allows(System.Net.IPAddress.Parse("192.0.2.7")));
        Assert.False(options.Access.Allows(System.Net.IPAddress.Parse("192.0.2.8")));
        Assert.Equal(["/v1.0"], options.StrippedPrefixes);
        Assert.Equal(
            ["X-Forwarded-Proto https", "Content-Security-Policy default-src 'self'; img-src *", "Strict-Transport-Security max-age=60"],
            options.Headers.Select(change => $"{change.Name} {change.Value.Text}"));
        var path = IngressOptions.TryCompile(IngressOptions.PathsOf(ingress).Single().Below("path").AsText())!;
        Assert.Equal((true, false), (path.IsMatch("/v1.0.php"), path.IsMatch("/v1x0")));
    }

    [Fact]
    public void An_open_path_of_a_restricted_host_matches_no_more_than_it_says_and_is_written_last()
    {
        var ingresses = Ingresses(Web(Labels(
            Port, $"{Router}open.rule=Host(`shop.example`) && PathPrefix(`/pub`)", Shop, $"{Router}web.middlewares=ip",
            $"{Middleware}ip.ipallowlist.sourcerange=10.0.0.0/8")));

        Assert.Equal(["'web.web' 'Prefix'", "'web.open' 'ImplementationSpecific'"],
            ingresses.Select(root => $"{root.At("metadata/name")} {root.At("spec/rules/0/http/paths/0/pathType")}"));
        Assert.True(new IngressOptions(ingresses[1], "app").HasTextPrefixes);
    }

    [Fact]
    public async Task Labels_that_the_users_own_Traefik_reads_change_nothing()
    {
        var web = $"web: {{image: plain, networks: [proxy], {Labels(Shop, Port, $"{Router}web.middlewares=sso@file")}}}";
        var cluster = new FakeProjectCluster { Rest = "networks: {proxy: {external: true}}" };
        var beside = await cluster.ApplyAsync($"{web}, proxy: {{image: 'docker.io/traefik:v3'}}");
        var switchedOff = await cluster.ApplyAsync($"{web}, proxy: {{image: traefik, profiles: [edge]}}");
        cluster.Others.AddRange(
            Convert($"services: {{t: {{image: edge, command: --providers.swarm, scale: 0, networks: [proxy]}}}}\n{cluster.Rest}").Objects);
        var elsewhere = await cluster.ApplyAsync(web);

        Assert.Equal(("", "", ""), (Sites(beside), Sites(switchedOff), Sites(elsewhere)));
        Assert.Empty(elsewhere.Warnings);
    }

    [Fact]
    public async Task Without_an_Ingress_node_labels_that_cannot_be_read_only_warn()
    {
        var cluster = new FakeProjectCluster { HasIngressNodes = false };

        var converted = await cluster.ApplyAsync($"web: {{image: plain, {Labels(Shop, Port, $"{Router}web.middlewares=sso@file")}}}");

        Assert.Equal("", Sites(converted));
        Assert.Contains("No labelled site is published", Assert.Single(converted.Warnings));
    }

    [Fact]
    public async Task The_upgrade_of_a_host_app_publishes_nothing_until_somebody_applies()
    {
        var web = $"web: {{image: plain, x-ports: [a.example:80, 81:81@host], {Labels(Shop, Port)}}}";
        var cluster = new FakeProjectCluster { IsUnattended = true };
        Assert.Equal(2, Ingresses(await cluster.ApplyAsync(web)).Length);
        cluster.ForgetRecord(ProjectSites.RecordKey);

        await cluster.ApplyAsync(web);
        var again = await cluster.ApplyAsync(web);

        Assert.Equal(("", ""), (Sites(again), again.Template().At("spec/containers/0/ports")));
        Assert.Equal("", again["NetworkPolicy", "app-network-default"].Annotation("gossip.dev/admits-ingress"));
        Assert.Contains("apply it once with 'gossip apply'", Assert.Single(again.Warnings));
        cluster.IsUnattended = false;
        Assert.Equal(2, Ingresses(await cluster.ApplyAsync(web)).Length);
    }
}
