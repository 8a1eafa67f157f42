namespace Gossip.EndToEnd.Machines;

/// <summary>Debian's own unit files, unmodified, on an installed node.</summary>
[SystemTest]
public sealed class DebianUnitsTests
{
    const string Unpacked = "/opt/gossip-tools/servers", Units = $"{Unpacked}/lib/systemd/system";

    /// <summary>What installing the packages would do, on the machine's own file systems.</summary>
    const string Install = $$"""
        mount -t overlay -o ro,lowerdir={{Unpacked}}/usr:/usr none /usr
        cp -r {{Unpacked}}/etc/nginx {{Unpacked}}/etc/haproxy {{Unpacked}}/etc/redis /etc
        rm -f /etc/nginx/sites-enabled/default
        echo 'server { listen 80; location / { return 200 "from nginx\n"; } }' >/etc/nginx/sites-enabled/test
        printf 'listen test\n bind :81\n server nginx 127.0.0.1:80\n' >>/etc/haproxy/haproxy.cfg
        echo haproxy:x:4243:4243::/:/bin/false >>/etc/passwd; echo haproxy:x:4243: >>/etc/group
        mkdir -p /var/log/nginx /var/lib/nginx /var/lib/haproxy/dev /run/haproxy
        install -d -o redis -g redis /var/lib/redis /var/log/redis
        """;

    const string Get = "curl -sS --noproxy '*' 127.0.0.1";

    public DebianUnitsTests()
    {
        var obstacle = Link.Obstacle ?? (Directory.Exists(Unpacked) ? null : "run scripts/unpack-servers");
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
    }

    [Fact]
    public async Task The_usual_servers_convert_and_nginx_redis_and_haproxy_run()
    {
        await using var link = await Link.CreateAsync(1);
        await using var machine = await FreshMachine.StartAsync(link.Machines[0]);
        await machine.OkAsync($"{Install}\ngossip init --data /var/lib/units --profile local");
        await machine.OkAsync(
            $"gossip apply --dry-run --instance 15-main $(find {Units} -type f -name '*.service' | sed 's/^/-f /')");

        await machine.OkAsync($"cd {Units}; gossip apply -f nginx.service -f redis-server.service -f haproxy.service --wait");

        Assert.Equal("from nginx\nfrom nginx\nOK\n", await machine.OkAsync($"{Get}; {Get}:81; redis-cli set kept yes"));
        await machine.UntilAsync("gossip logs haproxy", "GET / HTTP/1.1");
        Assert.Equal("2755 redis\n", await machine.OkAsync("stat -c '%a %U' /run/redis"));

        // A stop is graceful: redis saves to the machine's disk, and nginx's processes end.
        await machine.OkAsync("gossip units stop nginx redis-server");
        await machine.UntilAsync("gossip units | grep -c stopped", "2");
        await machine.OkAsync("test -s /var/lib/redis/dump.rdb; ! pgrep nginx; gossip units start nginx redis-server");
        await machine.UntilAsync($"redis-cli get kept; {Get}", "yes\nfrom nginx");

        // nginx's unit has no Restart=, so the death of its master process ends it, with the workers.
        await machine.UntilAsync("gossip units | grep nginx", " active");
        await machine.OkAsync("kill -9 $(pgrep -f '^nginx: master')");
        await machine.UntilAsync("gossip ps nginx", "exited (137)");
        await machine.OkAsync("! pgrep nginx");
    }
}
