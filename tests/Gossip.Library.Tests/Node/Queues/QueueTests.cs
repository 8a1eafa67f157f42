using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Gossip.Node.Tests.Hosting;

namespace Gossip.Node.Tests.Queues;

public sealed class QueueTests(QueueHosts hosts) : IClassFixture<QueueHosts>, IDisposable
{
    static readonly EnqueueOptions Tomorrow = new() { Delay = TimeSpan.FromDays(1) };

    readonly CancellationTokenSource timeout = new(TimeSpan.FromMinutes(1));

    CancellationToken Cancel => timeout.Token;

    IGossipQueues Queues => hosts.Queues;

    public void Dispose() => timeout.Dispose();

    [Fact]
    public async Task A_host_without_the_handler_enqueues_and_gets_each_result()
    {
        var lengths = await Task.WhenAll(Enumerable.Range(0, 500).Select(async length =>
        {
            var job = await Queues.EnqueueAsync<string, int>("measure", new string('x', length), Cancel);
            return await job.ResultAsync(Cancel);
        }));

        Assert.Equal(Enumerable.Range(0, 500), lengths);
    }

    [Fact]
    public async Task A_class_gets_a_scope_for_each_item_and_the_apps_own_types()
    {
        var first = await Queues.EnqueueAsync<QueueHosts.Order, (string, Guid)>("orders", new("käse", 2), Cancel);
        var second = await Queues.EnqueueAsync<QueueHosts.Order, (string, Guid)>("orders", new("tea", 1), Cancel);

        var ((text, scope), (_, otherScope)) = (await first.ResultAsync(Cancel), await second.ResultAsync(Cancel));

        Assert.Equal("2 käse", text);
        Assert.NotEqual(scope, otherScope);
    }

    [Fact]
    public async Task Each_host_runs_as_many_items_as_its_concurrency()
    {
        var (running, gate, started) = (new ConcurrentDictionary<string, int>(), new TaskCompletionSource(), new SemaphoreSlim(0));
        var item = hosts.Script(async (context, _) =>
        {
            running.AddOrUpdate(context.Node, 1, (_, count) => count + 1);
            started.Release();
            await gate.Task;
        });
        var jobs = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => Queues.EnqueueAsync("script", item, Cancel)));
        for (var i = 0; i < 4; i++) await started.WaitAsync(Cancel);
        await (await Queues.EnqueueAsync("measure", "a full round trip", Cancel)).WaitAsync(Cancel);

        Assert.Equal([2, 2], running.Values);
        gate.SetResult();
        await Task.WhenAll(jobs.Select(job => job.WaitAsync(Cancel)));
        Assert.Equal(10, running.Values.Sum());
    }

    [Fact]
    public async Task One_id_from_three_hosts_is_one_item_also_after_it_has_run()
    {
        var (runs, options) = (0, new EnqueueOptions { Id = "order-7" });
        var item = hosts.Script((_, _) => Task.FromResult(Interlocked.Increment(ref runs)));

        var jobs = await Task.WhenAll(
            Enumerable.Range(0, 3).Select(host => hosts.QueuesOn(host).EnqueueAsync("script", item, options, Cancel)));
        await Task.WhenAll(jobs.Select(job => job.WaitAsync(Cancel)));
        var late = await Queues.EnqueueAsync("script", item, options, Cancel);
        await late.WaitAsync(Cancel);

        Assert.Single(jobs, job => !job.IsDuplicate);
        Assert.Equal((true, "order-7", 1), (late.IsDuplicate, late.Id, runs));
    }

    [Fact]
    public async Task A_delayed_item_does_not_start_early()
    {
        var (delay, before, started) = (TimeSpan.FromMilliseconds(80), DateTimeOffset.UtcNow, DateTimeOffset.MinValue);
        var item = hosts.Script((_, _) => Task.FromResult(started = DateTimeOffset.UtcNow));

        await (await Queues.EnqueueAsync("script", item, new EnqueueOptions { Delay = delay }, Cancel)).WaitAsync(Cancel);

        Assert.True(started - before >= delay);
    }

    [Fact]
    public async Task An_item_that_keeps_failing_is_a_dead_letter_until_it_is_retried()
    {
        var attempts = new ConcurrentQueue<int>();
        var item = hosts.Script((context, _) =>
        {
            attempts.Enqueue(context.Attempt);
            return attempts.Count <= 3 ? throw new InvalidDataException("no stock") : Task.CompletedTask;
        });
        var job = await Queues.EnqueueAsync("retried", item, Cancel);

        var error = await Assert.ThrowsAsync<QueueException>(() => job.WaitAsync(Cancel));
        var dead = Assert.Single(await DeadLettersAsync("retried"), letter => letter.Id == job.Id);
        Assert.True(await Queues.RetryDeadLetterAsync("retried", job.Id, Cancel));
        await job.WaitAsync(Cancel);

        Assert.Equal(QueueError.Failed, error.Error);
        Assert.Contains("no stock", error.Message, StringComparison.Ordinal);
        Assert.Equal(($"\"{item}\"", 3, "System.IO.InvalidDataException: no stock"), (dead.Json, dead.Attempts, dead.Error));
        Assert.Equal([1, 2, 3, 1], attempts);
        Assert.False(await Queues.RetryDeadLetterAsync("retried", job.Id, Cancel));
    }

    [Fact]
    public async Task Items_of_the_wrong_type_are_listed_over_several_pages_and_can_be_deleted()
    {
        var jobs = await Task.WhenAll(Enumerable.Range(0, 120).Select(_ => Queues.EnqueueAsync("repeat", "not a number", Cancel)));
        foreach (var job in jobs) await Assert.ThrowsAsync<QueueException>(() => job.WaitAsync(Cancel));

        var listed = (await DeadLettersAsync("repeat")).Where(letter => letter.Json == "\"not a number\"").Select(letter => letter.Id);
        var deleted = await Task.WhenAll(jobs.Select(job => Queues.DeleteDeadLetterAsync("repeat", job.Id, Cancel)));

        Assert.Equivalent(jobs.Select(job => job.Id), listed, strict: true);
        Assert.All(deleted, Assert.True);
        Assert.DoesNotContain(await DeadLettersAsync("repeat"), letter => letter.Json == "\"not a number\"");
    }

    [Fact]
    public async Task Cancelling_a_waiting_item_frees_its_id()
    {
        var job = await Queues.EnqueueAsync("measure", "old", new EnqueueOptions { Id = "reminder", Delay = Tomorrow.Delay }, Cancel);

        Assert.True(await hosts.QueuesOn(0).CancelAsync("measure", "reminder", Cancel));
        var again = await Queues.EnqueueAsync<string, int>("measure", "newer", new EnqueueOptions { Id = "reminder" }, Cancel);

        Assert.False(await job.CancelAsync(Cancel));
        Assert.Equal(QueueError.Cancelled, (await Assert.ThrowsAsync<QueueException>(() => job.WaitAsync(Cancel))).Error);
        Assert.Equal(5, await again.ResultAsync(Cancel));
        Assert.False(await Queues.CancelAsync("measure", "reminder", Cancel));
    }

    [Fact]
    public async Task Cancelling_a_running_item_cancels_its_token()
    {
        var (started, stopped) = (new TaskCompletionSource(), new TaskCompletionSource());
        var job = await Queues.EnqueueAsync("script", hosts.Script(async (_, stop) =>
        {
            started.SetResult();
            await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stopped.SetResult();
        }), Cancel);
        await started.Task.WaitAsync(Cancel);

        Assert.True(await job.CancelAsync(Cancel));

        await stopped.Task.WaitAsync(Cancel);
        Assert.Equal(QueueError.Cancelled, (await Assert.ThrowsAsync<QueueException>(() => job.WaitAsync(Cancel))).Error);
    }

    [Fact]
    public async Task A_full_backlog_rejects_items_until_there_is_room()
    {
        await (await Queues.EnqueueAsync("small", hosts.Script((_, _) => Task.CompletedTask), Cancel)).WaitAsync(Cancel);
        var first = await Queues.EnqueueAsync("small", "1", Tomorrow, Cancel);
        await Queues.EnqueueAsync("small", "2", Tomorrow, Cancel);

        var error = await Assert.ThrowsAsync<QueueException>(() => Queues.EnqueueAsync("small", "3", Tomorrow, Cancel));
        await first.CancelAsync(Cancel);
        await Queues.EnqueueAsync("small", "3", Tomorrow, Cancel);

        Assert.Equal(QueueError.Full, error.Error);
        Assert.Contains("limit of 2 items (MaxBacklog)", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Items_and_results_may_take_256_KiB_and_no_more()
    {
        const int Longest = (256 << 10) - 2; // The quotes count.

        var largest = await Queues.EnqueueAsync<string, int>("measure", new string('x', Longest), Cancel);
        var item = await Assert.ThrowsAsync<QueueException>(() => Queues.EnqueueAsync("measure", new string('x', Longest + 1), Cancel));
        var fits = await Queues.EnqueueAsync<int, string>("repeat", Longest, Cancel);
        var result = await Queues.EnqueueAsync<int, string>("repeat", Longest + 1, Cancel);

        Assert.Equal((Longest, Longest), (await largest.ResultAsync(Cancel), (await fits.ResultAsync(Cancel)).Length));
        Assert.Equal(QueueError.TooLarge, item.Error);
        var error = await Assert.ThrowsAsync<QueueException>(() => result.ResultAsync(Cancel));
        Assert.Contains("the result takes 262145 bytes", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Bad_names_ids_and_delays_are_rejected()
    {
        await Assert.ThrowsAsync<ArgumentException>(() => Queues.EnqueueAsync("Not/A label", 1, Cancel));
        foreach (var id in (string[])["", new string('ü', 101), "half \ud800"])
            await Assert.ThrowsAnyAsync<ArgumentException>(
                () => Queues.EnqueueAsync("measure", "", new EnqueueOptions { Id = id }, Cancel));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(
            () => Queues.EnqueueAsync("measure", "", new EnqueueOptions { Delay = TimeSpan.MaxValue }, Cancel));
    }

    [Fact]
    public void Bad_options_are_named_at_the_start()
    {
        var options = new NodeCluster().OptionsOf("a").AddQueue<int>("Mail", (_, _, _) => Task.CompletedTask, queue =>
            (queue.Concurrency, queue.MaxAttempts, queue.MaxBacklog, queue.Retention) = (0, 0, 0, TimeSpan.Zero));

        var errors = new GossipOptionsCheck().Validate(null, options).Failures!.ToArray();

        foreach (var named in (string[])["DNS label", "Concurrency", "MaxAttempts", "MaxBacklog", "Retention"])
            Assert.Single(errors, error => error.Contains(named, StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_handler_on_another_host_continues_the_trace_of_the_enqueue()
    {
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Gossip",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStarted = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        Activity? inHandler = null;
        var item = hosts.Script((_, _) => Task.FromResult(inHandler = Activity.Current));
        using var request = new Activity("request") { TraceStateString = "vendor=1" }.Start();

        await (await Queues.EnqueueAsync("script", item, Cancel)).WaitAsync(Cancel);

        var enqueue = Assert.Single(spans, span => span.ParentSpanId == request.SpanId);
        Assert.Equal(("gossip.queue.enqueue", ActivityKind.Producer), (enqueue.OperationName, enqueue.Kind));
        Assert.Equal(("gossip.queue.run", ActivityKind.Consumer), (inHandler!.OperationName, inHandler.Kind));
        Assert.Equal((request.TraceId, enqueue.SpanId), (inHandler.TraceId, inHandler.ParentSpanId));
        Assert.Equal("vendor=1", inHandler.TraceStateString);
        foreach (var (span, operation) in new[] { (enqueue, "send"), (inHandler, "process") })
        {
            Assert.Equal($"{operation} script", span.DisplayName);
            Assert.Equal("gossip", span.GetTagItem("messaging.system"));
            Assert.Equal(operation, span.GetTagItem("messaging.operation.type"));
            Assert.All(["messaging.destination.name", "gossip.queue"], tag => Assert.Equal("script", span.GetTagItem(tag)));
            Assert.Equal(Assert.IsType<string>(inHandler.GetTagItem("gossip.item")), span.GetTagItem("messaging.message.id"));
        }
    }

    [Fact]
    public async Task Metrics_count_runs_failures_retries_depth_and_dead_letters()
    {
        var sums = new ConcurrentDictionary<string, long>();
        using var listener = new MeterListener { InstrumentPublished = (instrument, self) => self.EnableMeasurementEvents(instrument) };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Add(instrument, value, tags));
        listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => Add(instrument, value, tags));
        listener.Start();

        var failing = await Queues.EnqueueAsync("retried", hosts.Script((_, _) => throw new InvalidDataException()), Cancel);
        await Assert.ThrowsAsync<QueueException>(() => failing.WaitAsync(Cancel));
        await Queues.EnqueueAsync("retried", "later", Tomorrow, Cancel);
        listener.RecordObservableInstruments();

        string[] names = ["queue.enqueued", "runs", "run.failures", "queue.retries", "queue.depth", "queue.dead_letters"];
        Assert.Equal([2, 3, 3, 2, 1, 1], names.Select(name => sums.GetValueOrDefault($"gossip.{name}")));

        void Add(Instrument instrument, long value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            if (tags.ToArray().Contains(new("name", "retried"))) sums.AddOrUpdate(instrument.Name, value, (_, sum) => sum + value);
        }
    }

    async Task<List<DeadLetter>> DeadLettersAsync(string queue) => await Queues.GetDeadLettersAsync(queue, Cancel).ToListAsync(Cancel);
}
