using System.CommandLine;
using System.Net;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Setup;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security;

namespace Gossip.Cli.Verbs;

/// <summary>A kubeconfig made of the cluster's key: no node is asked.</summary>
static class KubeconfigVerb
{
    public static Command Create()
    {
        var keyFile = new Option<string?>("--key-file")
        {
            Description = $"The cluster's key file; default: ${ClusterKey.Variable}, then the installed node's key, then your local key",
        };
        var cluster = Text("The cluster label, which selects your local key", "gossip", "--cluster");
        var server = Text("The API URL of any node", ServerOption.Default, "--server", "-s");
        var user = Text("The user name in the certificate", Kubeconfig.Admin, "--user");
        var group = new Option<string[]>("--group")
        {
            Description = $"A group of the user; repeatable; default for {Kubeconfig.Admin}: {Caller.Masters}, which has full access",
        };
        var life = Text("How long the certificate is valid, such as 8h or 720h", "8760h", "--for");
        var context = new Option<string?>("--context") { Description = "The name of the context; default: the cluster label" };
        var merge = new Option<bool>("--merge") { Description = "Merge it into your kubeconfig file and make it the current context" };
        var remove = new Option<bool>("--remove") { Description = "Remove the context from your kubeconfig file, if it names --server" };
        var command = new Command("kubeconfig", """
            Create a kubeconfig with a client certificate.

            Needs the cluster key, but no running node. Roles decide what the user may do.
            Rotating the key revokes all certificates. On a machine that ran 'gossip init'
            or 'gossip join', the key and the server default to those of its node.

            Examples:
              gossip kubeconfig --key-file cluster.key --merge
              gossip kubeconfig --user ann --group dev --for 8h > ann.yaml
            """) { keyFile, cluster, server, user, group, life, context, merge, remove };
        command.SetAction(parsed =>
        {
            var (name, groups) = (parsed.GetValue(user)!, parsed.GetValue(group) ?? []);
            if (name.Length is 0 or > 64) throw new CliFailure($"--user '{name}': a name has 1 to 64 characters", 2);
            if (groups.FirstOrDefault(one => one.Length is 0 or > 64) is { } odd)
                throw new CliFailure($"--group '{odd}': a name has 1 to 64 characters", 2);
            if (groups.Length == 0 && name == Kubeconfig.Admin) groups = [Caller.Masters];
            var node = parsed.GetValue(keyFile) is null ? Installed(IsGiven(cluster) ? parsed.GetValue(cluster) : null) : null;
            var url = node is null || IsGiven(server) ? ReadServer(parsed.GetValue(server)!) : node.ApiUrl;
            if (url.IsLoopback && url.Port != node?.ApiUrl.Port) node = null; // a node of 'gossip run' beside the installed one
            var label = node?.Cluster ?? parsed.GetValue(cluster)!;
            if (parsed.GetValue(remove))
            {
                if (parsed.GetValue(merge)) throw new CliFailure("give --merge or --remove, not both", 2);
                Kubeconfig.Remove(parsed.GetValue(context) ?? label, url, Kubeconfig.Files[0]);
                return;
            }
            var key = ClusterKey.Find(null, node is null ? parsed.GetValue(keyFile) : NodePaths.Current.KeyFile, IPAddress.Loopback, label);
            var config = Kubeconfig.Create(
                parsed.GetValue(context) ?? label, url, key.Keyring, name, groups, DateTimeOffset.UtcNow, ReadLife(parsed.GetValue(life)!));
            if (!parsed.GetValue(merge))
            {
                foreach (var line in YamlText.Of(config).TrimEnd().Split('\n')) Output.Line(line.TrimEnd('\r'));
                return;
            }
            var file = Kubeconfig.Files[0];
            Kubeconfig.Merge(config, file);
            Output.Note($"{file}: the current context is {(string?)config["current-context"]}, user {name}");

            bool IsGiven(Option option) => parsed.GetResult(option) is { Implicit: false };
        });
        return command;
    }

    /// <summary>The installed node, unless the environment or the label names another cluster.</summary>
    static InstalledNode? Installed(string? label) =>
        ClusterKey.OfEnvironment() is null && InstalledNode.Load(NodePaths.Current) is { HasLeft: false } node
        && (label is null || label == node.Cluster) ? node : null;

    static Option<string> Text(string description, string otherwise, string name, params string[] aliases) =>
        new(name, aliases) { Description = description, DefaultValueFactory = _ => otherwise };

    static Uri ReadServer(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var server) && server.Scheme == Uri.UriSchemeHttps
            ? server
            : throw new CliFailure($"--server '{text}': client certificates need an https URL, such as {ServerOption.Default}", 2);

    static TimeSpan ReadLife(string text) =>
        Duration.TryRead(text, out var life) && life > TimeSpan.Zero && life < TimeSpan.FromDays(36_500)
            ? life
            : throw new CliFailure($"--for '{text}' is not a duration such as 30m, 8h or 720h", 2);
}
