namespace Gossip.EndToEnd.Machines;

/// <summary>Shell scripts that make images from a machine's own programs, as OCI layouts.</summary>
static class BaseImages
{
    /// <summary>Leaves <c>busybox:1</c>, whose web server says "Hello World!" on port 8080.</summary>
    public const string Busybox = """
        mkdir -p tree/bin tree/www
        cp -L --parents /bin/busybox $(ldd /bin/busybox | grep -o '/[^ ]*') tree
        echo 'Hello World!' >tree/www/index.html
        umoci init --layout busybox; umoci new --image busybox:1; umoci insert --image busybox:1 tree /
        umoci config --image busybox:1 --config.stopsignal SIGKILL $(printf -- '--config.cmd=%s ' /bin/busybox httpd -f -p 8080 -h /www)
        """;

    /// <summary>Leaves <c>aspnet:1</c>, a stand-in for the ASP.NET base image with the installed runtime and the same settings.</summary>
    public const string AspNet = """
        home=$(dirname "$(readlink -f "$(command -v dotnet)")")
        mkdir -p base/usr/share/dotnet base/usr/bin base/etc; mkdir -m 1777 base/tmp
        cp -r "$home/dotnet" "$home/host" "$home/shared" base/usr/share/dotnet
        ln -s /usr/share/dotnet/dotnet base/usr/bin/dotnet
        ssl=$(ldconfig -p | grep -o '/.*/libssl.so.3$' | head -1)
        cp -L --parents "$ssl" $(ldd "$ssl" "$home/dotnet" "$home"/shared/Microsoft.NETCore.App/*/*.so | grep -o '\s/[^ ]*' | sort -u) base
        echo app:x:1654:1654::/tmp:/bin/false >base/etc/passwd
        umoci init --layout aspnet; umoci new --image aspnet:1; umoci insert --image aspnet:1 base /
        umoci config --image aspnet:1 \
          $(printf -- '--config.env=%s ' PATH=/usr/bin APP_UID=1654 ASPNETCORE_HTTP_PORTS=8080 DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1)
        """;

    /// <summary>Why they cannot be made here; null if they can.</summary>
    public static string? Obstacle { get; } = Link.Obstacle
        ?? ((string[])["busybox", "umoci", "skopeo", "docker-registry", "curl"]).Where(program => !File.Exists($"/usr/bin/{program}"))
            .Select(program => $"'{program}' is not installed: run scripts/install-test-tools").FirstOrDefault();
}
