using System.CommandLine;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Pushing;

namespace Gossip.Cli.Verbs;

/// <summary>Lets other tools push to a node as the user of the kubeconfig.</summary>
static class ImageLoginVerb
{
    public static Command Create(Option<string> server, Option<bool> json)
    {
        var print = new Option<bool>("--print") { Description = "Print the password and change no file" };
        var command = new Command("login", """
            Let Docker, Podman, skopeo and dotnet publish push to a node.

            Saves a password in Docker's configuration, and the cluster's certificate
            authority for that node's address. The password has your roles, works only for
            images, and lasts up to 30 days. 'gossip image push' needs no login.

            Examples:
              gossip image login
              gossip image login --print | docker login 10.0.0.5:6443 -u me --password-stdin
            """) { print };
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = server.Connect(parsed);
            await ImagePusher.CheckRegistryAsync(node, cancel);
            var (url, login) = (new Uri(node.Server), await node.GetAsync("v2/_gossip/login", cancel));
            var password = login.TextOrNone("token") is { Length: > 0 } issued ? issued : node.Credentials.Token;
            if (string.IsNullOrEmpty(password))
                throw new CliFailure($"the node at {node.Server} has no users (--insecure-api): push to {url.Authority} without a login");
            var result = new JsonObject
            {
                ["registry"] = url.Authority,
                ["user"] = login.Text("user"),
                ["expires"] = login["expires"]?.DeepClone(),
            };
            if (parsed.GetValue(print)) result["password"] = password;
            else Save(url, password, node.Credentials, result, cancel);
            if (parsed.GetValue(json)) Output.Json(result.ToJsonString(ResponseJson.Default.Options));
            else if (parsed.GetValue(print)) Output.Line(password);
            else Explain(result);
            return 0;
        });
        return command;
    }

    static void Save(Uri url, string password, ApiCredentials credentials, JsonObject result, CancellationToken cancel)
    {
        var files = new RegistryLogin(url.Authority);
        result["savedIn"] = files.SavePassword(password, cancel);
        if (credentials.Roots.Count == 0) return; // the system trusts the server
        var pem = credentials.Roots.ExportCertificatePems() + '\n';
        if (!RegistryLogin.TrySaveAuthority(files.UserAuthority, pem)) throw new CliFailure($"cannot write {files.UserAuthority}");
        result["authority"] = files.UserAuthority;
        // Docker does not verify a registry on loopback. Where it is not installed, /etc is left alone.
        var hasDocker = Directory.Exists("/etc/docker") || InstalledPrograms.Find("docker") is not null;
        if (url.IsLoopback || hasDocker && RegistryLogin.TrySaveAuthority(files.DockerAuthority, pem)) return;
        result["dockerNeeds"] = $"sudo install -D -m 644 '{files.UserAuthority}' '{files.DockerAuthority}'";
    }

    static void Explain(JsonObject result)
    {
        var (registry, authority, expires) = (result.Text("registry"), result.TextOrNone("authority"), result.TextOrNone("expires"));
        Output.Line($"Logged in to {registry} as {result.Text("user")}{(expires.Length > 0 ? $" until {expires}" : "")}.");
        Output.Line($"The password is in {result.Text("savedIn")}. To push:");
        Output.Line($"  docker push {registry}/web:1");
        Output.Line($"  podman push web:1 {registry}/web:1");
        Output.Line($"  skopeo copy oci:web docker://{registry}/web:1");
        Output.Line($"  {(authority.Length > 0 ? $"SSL_CERT_FILE='{authority}' " : "")}dotnet publish -t:PublishContainer"
            + $" -p:ContainerRegistry={registry}");
        if (result.TextOrNone("dockerNeeds") is not { Length: > 0 } step) return;
        Output.Line("Docker must first trust the cluster, which takes root:");
        Output.Line($"  {step}");
    }
}
