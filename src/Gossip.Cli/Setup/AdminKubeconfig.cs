using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Kubernetes.Security;

namespace Gossip.Cli.Setup;

/// <summary>The installed node's entry in the kubeconfig of whoever installed it: under sudo, of both root and the calling user.</summary>
static class AdminKubeconfig
{
    static readonly TimeSpan Lifetime = TimeSpan.FromDays(365);

    /// <summary>The user who called sudo, or null.</summary>
    public static string? SudoUser =>
        Environment.IsPrivilegedProcess && Environment.GetEnvironmentVariable("SUDO_USER") is { Length: > 0 } user and not "root"
            ? user
            : null;

    /// <summary>A failure is a warning: the node works without it.</summary>
    /// <returns>The files that were written.</returns>
    public static Task<List<string>> WriteAsync(InstalledNode node, Keyring key) => ChangeAsync(
        UsersOf(SudoUser), ["--merge", .. Options(node)], key, file => KubeconfigMerge.Run(
            Kubeconfig.Create(node.Cluster, node.KubeconfigUrl, key, Kubeconfig.Admin, [Caller.Masters], DateTimeOffset.UtcNow, Lifetime),
            file, isKeyGuessed: false));

    public static Task RemoveAsync(InstalledNode node) => ChangeAsync(
        UsersOf(SudoUser), ["--remove", .. Options(node)], null, file => Kubeconfig.Remove(node.Cluster, node.KubeconfigUrl, file));

    /// <summary>Points the entries of those who installed the node at its new API. Their logins and current contexts stay.</summary>
    public static Task MoveAsync(InstalledNode before, Uri api) => before.KubeconfigUrl == api ? Task.CompletedTask : ChangeAsync(
        UsersOf(before.SudoUser), ["--moved-from", $"{before.KubeconfigUrl}", "--server", $"{api}"], null,
        file => Kubeconfig.Move(before.KubeconfigUrl, api, file));

    /// <summary>Issues the logins of those who installed the node again, from its new keys.</summary>
    public static Task RenewAsync(InstalledNode node, Keyring key, bool isOnlyForRoot) => ChangeAsync(
        isOnlyForRoot ? ["root"] : UsersOf(node.SudoUser), ["--renew", .. Options(node)], key,
        file => KubeconfigRenewal.Run(node.Cluster, node.KubeconfigUrl, key, file), node.KubeconfigFile);

    /// <summary>The file that the environment names, or null.</summary>
    public static string? NamedFile => Kubeconfig.IsNamed ? Path.GetFullPath(Kubeconfig.Files[0]) : null;

    /// <summary>Null stands for this process's own user.</summary>
    static string?[] UsersOf(string? sudoUser) => sudoUser is null ? [null] : ["root", sudoUser];

    static string[] Options(InstalledNode node) => [$"--cluster={node.Cluster}", "--server", node.KubeconfigUrl.ToString()];

    /// <param name="options">Of the <c>gossip kubeconfig</c> that makes the change.</param>
    /// <param name="named">The caller's file; null for that of the environment.</param>
    static async Task<List<string>> ChangeAsync(
        string?[] users, string[] options, Keyring? key, Action<string> change, string? named = null)
    {
        var files = new List<string>();
        foreach (var user in users)
        {
            try
            {
                if (user is null) change(named ?? Kubeconfig.Files[0]);
                else await ChangeAsUserAsync(user, options, key, named);
                files.Add(user is null || user != "root" && Kubeconfig.IsNamed ? Kubeconfig.Files[0] : $"~{user}/.kube/config");
            }
            catch (CliFailure failure)
            {
                Output.Note($"warning: the kubeconfig{(user is null ? "" : $" of {user}")} was not changed: {failure.Message}");
                foreach (var detail in failure.Details) Output.Detail(detail);
            }
        }
        return files;
    }

    /// <summary>In a process of that user, so that the file is theirs, and root follows no link in their home directory.</summary>
    static Task ChangeAsUserAsync(string user, string[] options, Keyring? key, string? named)
    {
        var start = SelfProcess.With(["kubeconfig", .. options]);
        (start.UserName, start.WorkingDirectory) = (user, "/");
        start.Environment.Remove("HOME"); // the user database has the right one, whatever sudo kept
        if (user == "root") start.Environment.Remove("KUBECONFIG");
        else if (named is not null) start.Environment["KUBECONFIG"] = named;
        start.Environment[ClusterKey.Variable] = key?.Reveal();
        return SystemCommand.RunAsync(start);
    }
}
