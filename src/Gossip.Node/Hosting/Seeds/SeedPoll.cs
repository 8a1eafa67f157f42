using System.Diagnostics.CodeAnalysis;
using System.Net;
using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Node.Transport;
using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>Calls a node's <see cref="ISeedSource"/>, and keeps its last result.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer and no wait handle.")]
sealed partial class SeedPoll(ISeedSource source, RunningNode node, GossipOptions options, ILogger logger)
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(5), CallTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A source that is down must not hold up the app's start or its shutdown.</summary>
    static readonly TimeSpan EdgeTimeout = TimeSpan.FromSeconds(2);

    readonly CancellationTokenSource stop = new();
    SeedHost? last;
    Task call = Task.CompletedTask, polling = Task.CompletedTask;

    /// <summary>Its <see cref="Seed.Problem"/> is set while the source fails. The addresses are then those of the last success.</summary>
    public Seed Current { get; private set; } = new($"{source}", [], "it has not responded yet");

    /// <summary>The first call, before the node's loop runs, so that the node can check its name with the others.</summary>
    public async Task StartAsync(bool hasVoters, CancellationToken cancel)
    {
        call = CallAsync(Describe([], hasVoters), stop.Token);
        await call.WaitAsync(EdgeTimeout, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>It goes on during a shutdown, because the host still has votes and data that new hosts must find.</summary>
    /// <param name="onResult">Called after each call of the source.</param>
    public void Begin(Action onResult) => polling = Task.Run(() => RunAsync(onResult, stop.Token));

    /// <summary>While a stopped host's directory has a vote or the last copy of data, no new host may found a cluster.</summary>
    public async Task<bool> IsHostGoneAsync()
    {
        if (!options.LeavesOnStop || node.LastingFolder is null) return options.LeavesOnStop;
        var reply = await node.Loop.AskAsync(Look.WithoutPods, CancellationToken.None).ConfigureAwait(false);
        return node.HasHandedOverData && reply is Seen { View: var view } && view.Voters?.Has(view.Self) != true;
    }

    public async Task StopAsync(bool removes)
    {
        await stop.CancelAsync().ConfigureAwait(false);
        await polling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!removes || last is not { } host) return;
        using var timeout = new CancellationTokenSource(EdgeTimeout);
        try
        {
            await Task.Run(() => source.RemoveAsync(host, timeout.Token)).WaitAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (Exception error) // The source is the app's own code.
        {
            LogNotRemoved(logger, Current.Text, error.Message);
        }
    }

    public IEnumerable<HealthProblem> CheckHealth() => Current is { Problem.Length: > 0 } failed
        ? [new HealthProblem("SeedSourceFailing", $"new hosts cannot find this one through {failed.Text}: {failed.Problem}")]
        : [];

    async Task RunAsync(Action onResult, CancellationToken stop)
    {
        while (true)
        {
            await call.ConfigureAwait(false);
            onResult();
            await Task.Delay(last is { HasVoters: true } ? Interval : options.Timings.JoinRetry, stop).ConfigureAwait(false);
            if (await node.Loop.AskAsync(Look.WithoutPods, stop).ConfigureAwait(false) is not Seen { View: var view }) return;
            var members = view.Nodes.Where(seen => seen.Member.IsLive).Select(seen => seen.Member.Address.ToEndPoint());
            call = CallAsync(Describe([.. members], view.Voters is not null), stop);
        }
    }

    async Task CallAsync(SeedHost host, CancellationToken stop)
    {
        last = host;
        using var timeout = new LinkedTimeout(CallTimeout, TimeProvider.System, stop);
        try
        {
            var listing = Task.Run(() => source.GetSeedsAsync(host, timeout.Token), stop);
            var listed = await listing.WaitAsync(timeout.Token).ConfigureAwait(false);
            var found = await Task.WhenAll(listed.Select(text => Seed.FindAsync(text, timeout.Token))).ConfigureAwait(false);
            var unresolved = Array.Find(found, seed => seed.Addresses.IsEmpty);
            var problem = unresolved is null ? "" : $"it lists {unresolved.Text}, which cannot be resolved ({unresolved.Problem})";

            // The source has been told this host's address, whether or not it lists it.
            Current = new Seed(Current.Text, [.. found.SelectMany(seed => seed.Addresses).Append(node.Address).Distinct()], problem);
        }
        catch (Exception error) // The source is the app's own code.
        {
            if (stop.IsCancellationRequested) return;
            var problem = timeout.Token.IsCancellationRequested ? $"it did not respond within {CallTimeout.TotalSeconds} s" : error.Message;
            if (problem != Current.Problem) LogFailed(logger, Current.Text, problem);
            Current = Current with { Problem = problem };
        }
    }

    SeedHost Describe(IPEndPoint[] members, bool hasVoters) => new(node.Name, node.Address.ToEndPoint())
    {
        Members = members,
        HasVoters = hasVoters,
        IsExpectedBack = node.LastingFolder is not null,
        ClusterIds = [.. options.Keyring!.Derive($"gossip seeds {options.Cluster}", 16).Select(id => Convert.ToHexStringLower(id))],
    };

    [LoggerMessage(183, LogLevel.Warning, "cannot get seeds from {Source}, and keeps trying: {Problem}")]
    static partial void LogFailed(ILogger logger, string source, string problem);

    [LoggerMessage(184, LogLevel.Warning, "could not remove this host from {Source}: {Problem}")]
    static partial void LogNotRemoved(ILogger logger, string source, string problem);
}
