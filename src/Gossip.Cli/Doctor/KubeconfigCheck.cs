using Gossip.Cli.Client;
using Gossip.Cli.Setup;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Doctor;

/// <summary>Whether the current login and those for the installed node still work, for the user and for the caller of sudo.</summary>
static class KubeconfigCheck
{
    const string Check = "login";

    public static async Task<IReadOnlyList<Finding>> RunAsync(InstalledNode? node)
    {
        List<Finding> findings = [];
        foreach (var file in Kubeconfig.Files.Concat(await FilesOfCallerAsync()).Distinct())
            try
            {
                var logins = Kubeconfig.LoginsIn(file).Where(login => login.IsOfGossip && (login.IsCurrent || IsFor(node, login)));
                // A credential plugin may prompt, and another user's must not run as root.
                foreach (var login in logins.Where(login => login.User.Below("exec") is null))
                    findings.Add(Of(login, FixOf(login, node, isOwn: Kubeconfig.Files.Contains(file))));
            }
            catch (CliFailure failure)
            {
                findings.Add(Finding.Warning(Check, $"cannot read a login: {failure.Message}", "Repair the file, or remove it."));
            }
        return findings;
    }

    static Finding Of(KubeconfigLogin login, string fix)
    {
        var subject = $"the login {login.Name} in {login.File}";
        var server = Failover.NameOf(login.Server);
        var access = login.Read();
        if (access.Certificate?.NotAfter < DateTime.Now) return Finding.Error(Check, $"{subject} has expired", fix);
        return ApiCredentials.Of(access).Check(login.Server) switch
        {
            LoginState.Works => Finding.Ok(Check, $"{subject} works"),
            LoginState.Rejected => Finding.Error(Check, $"{subject} no longer works at {server}, as after a key rotation", fix),
            _ => Finding.Warning(
                Check, $"{subject} cannot be checked, because {server} does not respond",
                "Start that node, or point the context at another with 'kubectl config set-cluster'."),
        };
    }

    static bool IsFor(InstalledNode? node, KubeconfigLogin login) => login.Server == node?.KubeconfigUrl || login.Server == node?.ApiUrl;

    static string FixOf(KubeconfigLogin login, InstalledNode? node, bool isOwn)
    {
        if (node is null || !IsFor(node, login) || login.UserName != $"{node.Cluster}-{Kubeconfig.Admin}")
            return "Ask an administrator for a new kubeconfig, or make one from the cluster's key with 'gossip kubeconfig'.";
        if (isOwn && AdminKubeconfig.SudoUser is null) return "Run 'gossip kubeconfig --merge'.";
        // Under sudo, only these commands write the caller's file.
        var seeds = node.Flags.Values.GetValueOrDefault("--join");
        return $"Run 'sudo gossip {(seeds is null ? "init" : $"join {string.Join(' ', seeds)}")}' again.";
    }

    static async Task<string[]> FilesOfCallerAsync()
    {
        if (AdminKubeconfig.SudoUser is not { } user) return [];
        try
        {
            var entry = await SystemCommand.RunAsync("getent", "passwd", user);
            return entry.Split(':') is [_, _, _, _, _, var home, ..] ? [Path.Combine(home, ".kube", "config")] : [];
        }
        catch (CliFailure)
        {
            return []; // The user has no home directory that could be found.
        }
    }
}
