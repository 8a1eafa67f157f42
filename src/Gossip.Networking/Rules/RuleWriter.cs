using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Gossip.Networking.Machine;

namespace Gossip.Networking.Rules;

/// <summary>
/// Gives scripts to nftables, each as one transaction. Small changes go to an <c>nft --interactive</c> that stays, which is about four
/// times faster than a new process among 1,000 services. One owner calls it.
/// </summary>
sealed class RuleWriter(SystemTool nft) : IDisposable
{
    /// <summary>Bytes. Half of a pipe, so that a line is written whole and at once.</summary>
    const int LineMost = 32 * 1024;

    /// <summary>Bytes after which the process is replaced: it keeps every line as history.</summary>
    const int HistoryMost = 4 << 20;

    /// <summary>nft prints nothing for a change that went well. The answer to this question marks its end.</summary>
    const string Question = "describe meta mark", Answer = "datatype mark";

    static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    Process? session;
    int written;
    bool isSilent; // a build of nft that does not answer through a pipe

    /// <summary>Of the process that stays; null while there is none.</summary>
    public int? ProcessId => session?.Id;

    /// <summary>Writes the whole table, in place of whatever there was.</summary>
    /// <returns>What went wrong; empty when nothing did.</returns>
    public async Task<string> ReplaceAsync(RuleSet rules)
    {
        var script = FixedRules.Script(rules.Ranges) + rules.Since(new RuleSet());
        if (rules.Clients.Count == 0) return await RunAsync(script).ConfigureAwait(false);
        var (json, _) = await nft.RunAsync(["-j", "list", "table", "ip", "gossip"]).ConfigureAwait(false);
        // Lost affinity is no reason to go without rules.
        return await RunAsync(script + Affinity.Restore(json, rules.Clients)).ConfigureAwait(false) is ""
            ? ""
            : await RunAsync(script).ConfigureAwait(false);
    }

    /// <param name="script">One command a line, as <see cref="RuleSet.Since"/> makes them.</param>
    /// <returns>What went wrong; empty when nothing did.</returns>
    public async Task<string> ChangeAsync(string script)
    {
        if (script.Length == 0) return "";
        if (written > HistoryMost) Dispose();
        if (!isSilent && script.Length < LineMost && await TryInSessionAsync(script).ConfigureAwait(false)) return "";
        Dispose();
        return await RunAsync(script).ConfigureAwait(false);
    }

    public void Dispose()
    {
        if (session is null) return;
        session.Kill();
        session.StandardInput.BaseStream.Dispose();
        session.StandardOutput.Dispose();
        session.Dispose();
        (session, written) = (null, 0);
    }

    async Task<string> RunAsync(string script) => (await nft.RunAsync(["-f", "-"], script).ConfigureAwait(false)).Problem;

    async Task<bool> TryInSessionAsync(string script)
    {
        using var patience = new CancellationTokenSource(Patience);
        try
        {
            session ??= nft.Open("--interactive");
            var lines = Encoding.UTF8.GetBytes($"{script.TrimEnd('\n').Replace('\n', ';')}\n{Question}\n");
            await session.StandardInput.BaseStream.WriteAsync(lines, patience.Token).ConfigureAwait(false);
            while (await session.StandardOutput.ReadLineAsync(patience.Token).ConfigureAwait(false) is { } said
                && !said.Contains("Error:", StringComparison.Ordinal))
            {
                if (!said.Contains(Answer, StringComparison.Ordinal)) continue;
                written += lines.Length;
                return true;
            }
        }
        catch (Exception gone) when (gone is IOException or Win32Exception or OperationCanceledException)
        {
            isSilent = gone is OperationCanceledException && written == 0;
        }
        return false;
    }
}
