using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Tests.Engines;

namespace Gossip.EndToEnd.Machines;

/// <summary>
/// Images that do what those of Kubernetes' guestbook example do, made of this machine's own programs: a redis, one that follows it, and a
/// web page that writes to the first and reads from the second, each found by its service's name.
/// </summary>
static class Guestbook
{
    const string Redis = "/usr/bin/redis-server", Client = "/usr/bin/redis-cli", Busybox = "/bin/busybox";

    /// <summary>As the example's <c>guestbook.php</c>: <c>?cmd=set&amp;key=messages&amp;value=…</c>, and <c>cmd=get</c>.</summary>
    const string Script = """
        #!/bin/sh
        printf 'Content-Type: application/json\r\n\r\n'
        value=${QUERY_STRING##*value=}
        case $QUERY_STRING in
          cmd=set*) /usr/bin/redis-cli -h redis-master set messages "$value" >/dev/null && echo '{"message": "Updated"}' ;;
          *) echo "{\"data\": \"$(/usr/bin/redis-cli -h redis-replica get messages)\"}" ;;
        esac
        """;

    /// <summary>The same for people: a form, and the message as a replica has it.</summary>
    const string Form = """
        #!/bin/sh
        [ "$QUERY_STRING" ] && /usr/bin/redis-cli -h redis-master set messages "$(/bin/busybox httpd -d "${QUERY_STRING#*=}")" >/dev/null
        printf 'Content-Type: text/html\r\n\r\n<body style="font: 20px sans-serif; margin: 2em"><h2>Guestbook</h2>'
        echo "<form><input name=message> <button>Submit</button></form><p>$(/usr/bin/redis-cli -h redis-replica get messages)</p>"
        echo "<small>asked at $HTTP_HOST, served by $(/bin/busybox hostname)</small>"
        """;

    public static string? Obstacle { get; } =
        ((string[])[Redis, Client, Busybox]).FirstOrDefault(program => !File.Exists(program)) is { } missing ? $"needs {missing}" : null;

    /// <param name="folder">For the page's files; each image has them at the same place.</param>
    public static async Task ImportAsync(DockerEngine engine, string folder)
    {
        var site = Directory.CreateDirectory(Path.Combine(folder, "site")).FullName;
        var (page, settings) = (Path.Combine(site, "guestbook.php"), Path.Combine(site, "httpd.conf"));
        await File.WriteAllTextAsync(page, Script);
        await File.WriteAllTextAsync(settings, "*.php:/bin/sh\n");

        var (form, index) = (Path.Combine(site, "form.php"), Path.Combine(site, "index.html"));
        await File.WriteAllTextAsync(form, Form);
        await File.WriteAllTextAsync(index, "Welcome");
        string[] redis = [Redis, "--protected-mode", "no", "--repl-diskless-sync-delay", "0"];
        string[] web = [Busybox, "httpd", "-f", "-h", site, "-c", settings];
        using (var tree = await TestImage.TreeAsync([Redis]))
        {
            await ImportAsync(engine, tree, redis, "registry.k8s.io/redis:e2e", "redis:7.2");
            await ImportAsync(engine, tree, [.. redis, "--slaveof", "redis-master", "6379"],
                "gcr.io/google_samples/gb-redisslave:v1", "registry.k8s.io/redis-slave:v2");
        }
        using (var tree = await TestImage.TreeAsync([Busybox, Client, page, form, index, settings], ("bin", Busybox, ["sh"])))
        {
            await ImportAsync(
                engine, tree, web, "gcr.io/google-samples/gb-frontend:v5", "gcr.io/google_samples/gb-frontend:v4", "nginx:1.16.0");
            await ImportAsync(engine, tree, [.. web, "-p", "3000"], "registry.k8s.io/guestbook:v3");
        }
    }

    static async Task ImportAsync(DockerEngine engine, MemoryStream tree, string[] command, params string[] names)
    {
        await engine.Client.ImportAsync(names[0], new MemoryStream(tree.ToArray()), $"CMD {JsonSerializer.Serialize(command)}");
        foreach (var name in names[1..].Select(name => name.Split(':')))
            await engine.Client.Images.TagImageAsync(names[0], new() { RepositoryName = name[0], Tag = name[1] });
    }

    /// <summary>Enters a message at that machine's address, as a browser would.</summary>
    public static async Task<bool> WriteAsync(NetworkNamespace machine, int port, string message) =>
        (await machine.Browser.GetStringAsync(Page(machine, port, $"cmd=set&key=messages&value={message}")))
            .Contains("Updated", StringComparison.Ordinal);

    /// <summary>The last message, as that machine's address shows it.</summary>
    /// <param name="host">By which the page is asked for; null for the address itself.</param>
    public static async Task<string?> ReadAsync(NetworkNamespace machine, int port, string? host = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, Page(machine, port, "cmd=get&key=messages"));
        request.Headers.Host = host;
        using var answer = await machine.Browser.SendAsync(request);
        return JsonNode.Parse(await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync())?["data"]?.GetValue<string>();
    }

    static string Page(NetworkNamespace machine, int port, string query) => $"http://{machine.Address}:{port}/guestbook.php?{query}";
}
