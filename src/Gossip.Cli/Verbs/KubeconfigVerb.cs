using System.CommandLine;
using System.Net;
using System.Text.Json.Nodes;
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
    const string Help = """
        Create a kubeconfig with a client certificate.

        Needs the cluster key, but no running node. Roles decide what the user may do.
        Rotating the key revokes all certificates. On a machine that ran 'gossip init'
        or 'gossip join', the key and the server default to those of its node.

        --merge renews your login, or adds one. Another login of the same name that may
        still work is kept as NAME-old.

        Examples:
          gossip kubeconfig --key-file cluster.key --merge
          gossip kubeconfig --user ann --group dev --for 8h > ann.yaml
        """;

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
        // For an installed node, which runs this as each of its users when its address or its key has changed.
        var movedFrom = new Option<string?>("--moved-from") { Hidden = true };
        var renew = new Option<bool>("--renew") { Hidden = true };
        var remove = new Option<bool>("--remove") { Description = "Remove the context from your kubeconfig file, if it names --server" };
        var command = new Command("kubeconfig", Help)
        {
            keyFile, cluster, server, user, group, life, context, merge, remove, movedFrom, renew,
        };
        command.SetAction(parsed =>
        {
            if (parsed.GetValue(movedFrom) is { } old)
            {
                Kubeconfig.Move(ReadServer(old), ReadServer(parsed.GetValue(server)!), Kubeconfig.Files[0]);
                return;
            }
            var name = parsed.GetValue(user)!;
            var groups = GroupsOf(name, parsed.GetValue(group) ?? []);
            var node = parsed.GetValue(keyFile) is not { } named || named == NodePaths.Current.KeyFile
                ? Installed(IsGiven(cluster) ? parsed.GetValue(cluster) : null)
                : null;
            var url = node is null || IsGiven(server) ? ReadServer(parsed.GetValue(server)!) : node.KubeconfigUrl;
            if (url.IsLoopback && url.Port != node?.ApiUrl.Port) node = null; // a node of 'gossip run' beside the installed one
            var label = node?.Cluster ?? parsed.GetValue(cluster)!;
            if (parsed.GetValue(remove))
            {
                if (parsed.GetValue(merge)) throw new CliFailure("give --merge or --remove, not both", 2);
                Kubeconfig.Remove(parsed.GetValue(context) ?? label, url, Kubeconfig.Files[0]);
                return;
            }
            var key = ClusterKey.Find(null, node is null ? parsed.GetValue(keyFile) : NodePaths.Current.KeyFile, IPAddress.Loopback, label);
            if (parsed.GetValue(renew))
            {
                KubeconfigRenewal.Run(label, url, key.Keyring, Kubeconfig.Files[0]);
                return;
            }
            var config = Kubeconfig.Create(
                parsed.GetValue(context) ?? label, url, key.Keyring, name, groups, DateTimeOffset.UtcNow, ReadLife(parsed.GetValue(life)!));
            var isKeyGuessed = node is null && parsed.GetValue(keyFile) is null && key.File is not null;
            if (parsed.GetValue(merge)) Merge(config, name, isKeyGuessed, isServerGuessed: node is null && !IsGiven(server));
            else foreach (var line in YamlText.Of(config).TrimEnd().Split('\n')) Output.Line(line.TrimEnd('\r'));

            bool IsGiven(Option option) => parsed.GetResult(option) is { Implicit: false };
        });
        return command;
    }

    static void Merge(JsonObject config, string user, bool isKeyGuessed, bool isServerGuessed)
    {
        var file = Kubeconfig.Files[0];
        var added = Kubeconfig.LoginsOf(config, file).Single();
        if (isServerGuessed && Kubeconfig.Logins().FirstOrDefault(old => old.Name == added.Name && old.HasAuthorityOf(added)) is { } known)
            added.Cluster!["server"] = Failover.NameOf(known.Server);
        if (isKeyGuessed && !isServerGuessed && ApiCredentials.Of(added.Read()).Check(added.Server) == LoginState.Rejected)
            throw new CliFailure($"the kubeconfig was not changed: {Failover.NameOf(added.Server)} does not use your local key. "
                + $"Pass the cluster's key with --key-file or ${ClusterKey.Variable}, or ask an administrator for a kubeconfig");
        KubeconfigMerge.Run(config, file, isKeyGuessed);
        Output.Note($"{file}: the current context is {added.Name}, user {user}");
    }

    static string[] GroupsOf(string user, string[] groups)
    {
        if (user.Length is 0 or > 64) throw new CliFailure($"--user '{user}': a name has 1 to 64 characters", 2);
        if (groups.FirstOrDefault(one => one.Length is 0 or > 64) is { } odd)
            throw new CliFailure($"--group '{odd}': a name has 1 to 64 characters", 2);
        return groups.Length == 0 && user == Kubeconfig.Admin ? [Caller.Masters] : groups;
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
        Duration.TryRead(text, max: TimeSpan.FromDays(36_500), out var life) && life > TimeSpan.Zero
            ? life
            : throw new CliFailure($"--for '{text}' is not a duration such as 30m, 8h or 720h, up to 100 years", 2);
}
