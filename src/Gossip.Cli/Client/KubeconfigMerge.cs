using System.Text.Json.Nodes;
using Gossip.Cli.Display;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Client;

/// <summary>
/// Adds a login to the user's kubeconfig without losing another. Entries of the same names are replaced if they are the same user's in
/// the same cluster, or if their server rejects them. Otherwise they are kept under other names.
/// </summary>
static class KubeconfigMerge
{
    /// <param name="added">From <see cref="Kubeconfig.Create"/>.</param>
    /// <param name="isKeyGuessed">The user named no key, and this machine has no node: the key is that of local trials.</param>
    /// <exception cref="CliFailure">The new login does not work, and would take the place of one that may.</exception>
    public static void Run(JsonObject added, string file, bool isKeyGuessed)
    {
        var login = Kubeconfig.LoginsOf(added, file).Single();
        var all = Kubeconfig.Logins().ToList();
        var displaced = all.FindAll(old => old.File == Path.GetFullPath(file) && old.SharesNameWith(login) && IsAtRisk(old, login));
        var current = isKeyGuessed ? all.Find(old => old.IsCurrent && old.IsOfGossip && !old.HasAuthorityOf(login)) : null;
        if ((displaced.FirstOrDefault() ?? current) is { } protectedLogin && Check(login) is var state
            && (state == LoginState.Rejected || state == LoginState.Unreachable && isKeyGuessed))
            throw new CliFailure(
                $"the kubeconfig was not changed: the new login would take the place of the context {protectedLogin.Name}, and "
                + (state == LoginState.Rejected ? $"{Failover.NameOf(login.Server)} has another key" : "no node responds to it"), 1,
                "A login is made from the cluster's key. Pass that with --key-file, and the URL of a node with --server.",
                $"Without the key, keep using {protectedLogin.Name}, or ask an administrator for a new kubeconfig.");
        Kubeconfig.Change(file, config =>
        {
            if (displaced.Count > 0) SetAside(config, added);
            else if (Kubeconfig.Entry(config, "contexts", login.Name).Below("context", "namespace") is { } chosen)
                added["contexts"]![0]!["context"]!["namespace"] = chosen.DeepClone();
            Kubeconfig.Put(added, config);
        });
    }

    static bool IsAtRisk(KubeconfigLogin old, KubeconfigLogin added)
    {
        try
        {
            // Another context keeps working if it shares only the cluster's entry, and that stays the same cluster's.
            var keepsUser = old.Name != added.Name && old.UserName != added.UserName;
            if (old.HasAuthorityOf(added) && (keepsUser || old.Subject == added.Subject)) return false;
            return Check(old) != LoginState.Rejected;
        }
        catch (CliFailure)
        {
            return true; // Its credential plugin may work tomorrow.
        }
    }

    static LoginState Check(KubeconfigLogin login) => ApiCredentials.Of(login.Read()).Check(login.Server);

    /// <summary>Renames the entries that the new ones would replace, and the references to them.</summary>
    static void SetAside(JsonObject config, JsonObject added)
    {
        foreach (var part in (string[])["cluster", "user", "context"])
        {
            var name = added[$"{part}s"]![0]!["name"].AsText();
            if (Kubeconfig.Entry(config, $"{part}s", name) is not { } entry) continue;
            var free = Enumerable.Range(1, int.MaxValue).Select(number => number == 1 ? $"{name}-old" : $"{name}-old-{number}")
                .First(candidate => Kubeconfig.Entry(config, $"{part}s", candidate) is null);
            entry["name"] = free;
            foreach (var context in config["contexts"] as JsonArray ?? [])
                if (context.Below("context", part).AsText() == name) context!["context"]![part] = free;
            if (part == "context")
                Output.Note($"the earlier context {name} is now named {free}. To go back, run 'kubectl config use-context {free}'");
        }
    }
}
