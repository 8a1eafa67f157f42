using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security;

namespace Gossip.Cli.Client;

/// <summary>Issues the administrator's login in a kubeconfig again, from other keys. It adds no login, and lengthens none.</summary>
static class KubeconfigRenewal
{
    /// <param name="server">Tells the login from those of other clusters with the same label, if it has none of the keys.</param>
    /// <exception cref="CliFailure">The file is not a kubeconfig, or cannot be written.</exception>
    public static void Run(string cluster, Uri server, Keyring key, string file)
    {
        if (!File.Exists(file)) return;
        Kubeconfig.Change(file, config =>
        {
            var now = DateTimeOffset.UtcNow;
            var admin = Create(TimeSpan.FromHours(1));
            foreach (var old in Kubeconfig.LoginsOf(config, file).Where(login => IsSameLogin(login, admin)).ToList())
            {
                var left = old.Read().Certificate!.NotAfter - now;
                if (left <= TimeSpan.Zero) continue;
                var renewed = Create(left);
                old.Cluster!["certificate-authority-data"] = renewed.Cluster.Below("certificate-authority-data").AsText();
                foreach (var (name, value) in renewed.User!.AsObject()) old.User![name] = value.AsText();
            }

            KubeconfigLogin Create(TimeSpan life) =>
                Kubeconfig.LoginsOf(Kubeconfig.Create(cluster, server, key, Kubeconfig.Admin, [Caller.Masters], now, life), file).Single();
        });
    }

    static bool IsSameLogin(KubeconfigLogin old, KubeconfigLogin admin)
    {
        var isWrittenByGossip = old.UserName == admin.UserName && old.User.Below("client-certificate-data") is not null
            && old.User.Below("exec") is null && old.Cluster.Below("certificate-authority-data") is not null;
        return isWrittenByGossip && (old.Server == admin.Server || old.HasAuthorityOf(admin)) && old.Subject == admin.Subject;
    }
}
