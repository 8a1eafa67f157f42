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
        SudoUser, ["--merge", .. Options(node)], key, file => KubeconfigMerge.Run(
            Kubeconfig.Create(node.Cluster, node.KubeconfigUrl, key, Kubeconfig.Admin, [Caller.Masters], DateTimeOffset.UtcNow, Lifetime),
            file, isKeyGuessed: false));

    public static Task RemoveAsync(InstalledNode node) => ChangeAsync(
        SudoUser, ["--remove", .. Options(node)], null, file => Kubeconfig.Remove(node.Cluster, node.KubeconfigUrl, file));

    /// <summary>Points the entries of those who installed the node at its new API. Their logins and current contexts stay.</summary>
    public static Task MoveAsync(InstalledNode before, Uri api) => before.KubeconfigUrl == api ? Task.CompletedTask : ChangeAsync(
        before.SudoUser, ["--moved-from", $"{before.KubeconfigUrl}", "--server", $"{api}"], null,
        file => Kubeconfig.Move(before.KubeconfigUrl, api, file));

    static string[] Options(InstalledNode node) => [$"--cluster={node.Cluster}", "--server", node.KubeconfigUrl.ToString()];

    /// <param name="options">Of the <c>gossip kubeconfig</c> that makes the change.</param>
    static async Task<List<string>> ChangeAsync(string? sudoUser, string[] options, Keyring? key, Action<string> change)
    {
        var files = new List<string>();
        foreach (var user in sudoUser is { } caller ? ["root", caller] : (string?[])[null])
        {
            try
            {
                if (user is null) change(Kubeconfig.Files[0]);
                else await ChangeAsUserAsync(user, options, key);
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
    static Task ChangeAsUserAsync(string user, string[] options, Keyring? key)
    {
        var start = SelfProcess.With(["kubeconfig", .. options]);
        (start.UserName, start.WorkingDirectory) = (user, "/");
        start.Environment.Remove("HOME"); // the user database has the right one, whatever sudo kept
        if (user == "root") start.Environment.Remove("KUBECONFIG");
        start.Environment[ClusterKey.Variable] = key?.Reveal();
        return SystemCommand.RunAsync(start);
    }
}
