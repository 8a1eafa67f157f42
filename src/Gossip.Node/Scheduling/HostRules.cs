using System.Globalization;
using System.Text;
using Gossip.Core.Scheduling;
using Gossip.Core.Templates;
using Gossip.Node.Queues;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Node.Scheduling;

/// <summary>
/// Answers Core's questions from the host app's filters, scores and bid rules, outside the event loop. A rule that throws, times out or
/// returns what it must not declines the pod in its own name.
/// </summary>
sealed class HostRules
{
    readonly (IFilter Filter, RuleCaller Caller)[] filters;
    readonly (IScore Score, int Weight, RuleCaller Caller)[] scores;
    readonly Dictionary<string, (BidRule[] Rules, RuleCaller Caller)> bids = new(StringComparer.Ordinal);
    readonly Lazy<QueueJson> json;
    readonly HostApp app;
    readonly Action<HostAnswer> answer;
    readonly CancellationToken stop;

    /// <summary>Filters and scores need not be thread-safe.</summary>
    readonly SemaphoreSlim oneAtATime = new(1);

    public HostRules(GossipOptions options, HostApp app, Action<HostAnswer> answer, CancellationToken stop)
    {
        this.app = app;
        this.answer = answer;
        this.stop = stop;
        json = new(() => new QueueJson(options.Queues.Json));

        // A test cluster advances its clock when the pool is idle, and would not see other threads.
        var threads = app.Sandbox is null ? new RuleThreads() : TaskScheduler.Default;
        RuleCaller Serial(string name) => new(name, options.Scheduling.HostRuleWithin, maxOverdue: 1, app, threads);
        filters = [.. options.Scheduling.Filters.Select(filter => (filter, Serial($"host filter {filter.Name}")))];
        scores = [.. options.Scheduling.Scores.Select(one => (one.Score, one.Weight, Serial($"host score {one.Score.Name}")))];
        foreach (var (name, rules) in BidRulesOf(options))
            bids[name] = ([.. rules.All], new RuleCaller($"bid rule of {name}", rules.Timeout, RuleCalls.MaxRunning, app, threads));
    }

    /// <summary>What Core must know of the app's rules.</summary>
    public static SchedulingRules Declare(GossipOptions options) =>
        BidRulesOf(options).Aggregate(options.Scheduling.ToRules(), (rules, one) => rules.WithBidRules(one.Name));

    public void Ask(HostQuestion question) => _ = app.Run(async () => answer(await JudgeAsync(question).ConfigureAwait(false)));

    /// <summary>By their <see cref="RuleNames">names</see>.</summary>
    static IEnumerable<(string Name, BidRules Rules)> BidRulesOf(GossipOptions options)
    {
        foreach (var (name, kind) in options.PodKinds)
            if (kind.Bids.All.Count > 0) yield return (name, kind.Bids);
        foreach (var (id, workload) in options.Workloads)
            if (workload.Instances?.Options.Bids is { All.Count: > 0 } rules) yield return (id, rules);
    }

    async Task<HostAnswer> JudgeAsync(HostQuestion question)
    {
        var result = new HostAnswer(question.Number, null, 0, "", "");
        if (filters.Length + scores.Length > 0)
        {
            await oneAtATime.WaitAsync(CancellationToken.None).ConfigureAwait(false);
            var probe = new UsageProbe();
            result = await FilterAndScoreAsync(question with { Node = question.Node with { Probe = probe } }, result).ConfigureAwait(false);
            result = result with { ReadsUsage = probe.WasRead };
            oneAtATime.Release();
        }
        if (result.Refusal is not null || question.BidRules is not { } name) return result;

        var (rules, caller) = bids[name];
        var bid = await caller.CallAsync(question.Id, cancel => BidAsync(rules, SubjectOf(question), cancel), stop).ConfigureAwait(false);
        if (bid.Fault.Length > 0) return Failed(result, bid);
        if (bid.Value.DeclineReason is { } reason) return result with { Refusal = $"declined: {reason}" };
        return result with { Bid = bid.Value.Score };
    }

    async Task<HostAnswer> FilterAndScoreAsync(HostQuestion question, HostAnswer result)
    {
        var (_, id, pod, node) = question;
        foreach (var (filter, caller) in filters)
        {
            var verdict = await caller.CallAsync(id, _ => Task.FromResult(filter.Check(pod, node)), stop).ConfigureAwait(false);
            if (verdict.Fault.Length > 0) return Failed(result, verdict);
            if (verdict.Value.Reason is { } reason) return result with { Refusal = $"{filter.Name}: {reason}" };
        }
        List<string> parts = [];
        var sum = 0;
        foreach (var (score, weight, caller) in scores)
        {
            var part = await caller.CallAsync(id, _ => Task.FromResult(InRange(score.Score(pod, node))), stop).ConfigureAwait(false);
            if (part.Fault.Length > 0) return Failed(result, part);
            sum += weight * part.Value;
            parts.Add(string.Create(CultureInfo.InvariantCulture, $"{score.Name} {part.Value}"));
        }
        return result with { Score = sum, Why = string.Join(", ", parts) };
    }

    /// <summary>It keeps its task scheduler across awaits, so that each rule starts on one of <see cref="RuleThreads"/>.</summary>
    async Task<Bid> BidAsync(BidRule[] rules, BidSubject subject, CancellationToken cancel)
    {
        long sum = 0;
        foreach (var rule in rules)
        {
            cancel.ThrowIfCancellationRequested();
            await using var scope = app.Services?.GetService<IServiceScopeFactory>()?.CreateAsyncScope();
            var bid = await rule(subject, scope?.ServiceProvider ?? app.Services ?? NoServices.Instance, cancel);
            if (bid.DeclineReason is not null) return bid;
            sum += bid.Score;
        }
        return int.CreateSaturating(sum);
    }

    BidSubject SubjectOf(HostQuestion question)
    {
        if (question.Instance is { } instance) return new BidSubject(instance.Key, instance.Argument, json.Value);
        var annotations = question.Pod.Annotations;
        var argument = annotations[KindPod.ArgumentAnnotation]
            ?? throw new InvalidOperationException($"the pod has no annotation {KindPod.ArgumentAnnotation}");
        return new BidSubject(annotations[KindPod.IdAnnotation] ?? "", Encoding.UTF8.GetBytes(argument), json.Value);
    }

    static int InRange(int score) => score is >= 0 and <= Scoring.Greatest
        ? score
        : throw new InvalidOperationException(string.Create(CultureInfo.InvariantCulture, $"{score} is not 0 to {Scoring.Greatest}"));

    static HostAnswer Failed<T>(HostAnswer result, RuleResult<T> rule) =>
        result with { Refusal = rule.Fault, Fault = rule.Fault, IsTimeout = rule.IsTimeout };
}
