using System.ComponentModel;
using System.Diagnostics;
using Gossip.Cli.Display;

namespace Gossip.Cli.Setup;

/// <summary>
/// Keeps the logins that <c>init</c> and <c>join</c> wrote working through each step of a key rotation. Only those who can read the new
/// key anyway get a new one, so a rotation still revokes the login of a user who has lost sudo.
/// </summary>
sealed class LoginRenewal(NodePaths paths)
{
    /// <summary>The rotation waits 10 s for the node. A slower renewal goes on in the background.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(6);

    static readonly TimeSpan SudoTimeout = TimeSpan.FromSeconds(30);

    readonly SemaphoreSlim turn = new(1);

    public async Task RunAsync() => await Task.Run(RenewAsync).WaitAsync(Timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    async Task RenewAsync()
    {
        await turn.WaitAsync();
        try
        {
            if (InstalledNode.Load(paths) is not { HasLeft: false, IsWitness: false } node) return;
            var hasLostSudo = node.SudoUser is { } user && await HasLostSudoAsync(user);
            if (hasLostSudo) Output.Note($"the login of {node.SudoUser} is not renewed, because sudo does not let that user run gossip");
            await AdminKubeconfig.RenewAsync(node, ClusterKey.Read(paths.KeyFile, paths.KeyFile).Keyring, isOnlyForRoot: hasLostSudo);
        }
        catch (Exception error) when (error is CliFailure or IOException or UnauthorizedAccessException)
        {
            Output.Note($"warning: the logins of this machine were not renewed: {error.Message}. Run 'gossip kubeconfig --merge'");
        }
        finally
        {
            turn.Release();
        }
    }

    static async Task<bool> HasLostSudoAsync(string user)
    {
        var login = SelfProcess.With("kubeconfig");
        try
        {
            var query = new ProcessStartInfo("sudo", ["-n", "-l", "-U", user, login.FileName, .. login.ArgumentList]);
            return (await ProgramRunner.RunAsync(query, SudoTimeout, input: null)).ExitCode != 0;
        }
        catch (Exception error) when (error is Win32Exception or ProgramTimeoutException)
        {
            const int NoSuchFile = 2;
            return error is not Win32Exception { NativeErrorCode: NoSuchFile } || await HasLostRun0Async(user);
        }
    }

    /// <summary>run0 also names its caller in SUDO_USER. It cannot be asked, and by default serves the administrators' groups.</summary>
    static async Task<bool> HasLostRun0Async(string user)
    {
        if (InstalledPrograms.Find("run0") is null) return false;
        var groups = await ProgramRunner.RunAsync(new ProcessStartInfo("id", ["-nG", "--", user]), SudoTimeout, input: null);
        return !groups.Output.Split(' ', StringSplitOptions.TrimEntries).Intersect(["sudo", "wheel", "admin"]).Any();
    }
}
