namespace Gossip.Docs.Tests;

/// <summary>What the compiler accepts for a typed queue, with only <c>using Gossip;</c>.</summary>
public sealed class TypedQueueTests
{
    /// <summary>One on each line. ITEM stands for an item, and TYPE for its type.</summary>
    static readonly string[] CallsWithItem =
    [
        "options.AddQueue(QUEUE, (TYPE item, QueueContext context, CancellationToken stop) => Task.FromResult(1), queue => { });",
        "await queues.EnqueueAsync(QUEUE, ITEM);",
        "await queues.EnqueueAsync(QUEUE, ITEM, new() { Priority = 1 }, default);",
        "await queues.EnqueueManyAsync(QUEUE, [ITEM], item => new());",
        "await jobs.ScheduleAsync(\"a\", \"@daily\", QUEUE, ITEM);",
        "await jobs.ScheduleAsync(\"a\", \"@daily\", QUEUE, ITEM, new JobScheduleOptions());",
        "await outbox.EnqueueAsync(null!, QUEUE, ITEM);",
        "outbox.Enqueue(null!, QUEUE, ITEM);",
    ];

    [Fact]
    public void Calls_with_the_right_types_compile() => Assert.Empty(Compile(
    [
        .. Calls("Invoice", "new Invoice(7)"),
        .. Calls("Invoice", "new Reminder()"),
        "options.AddQueue(plain, (invoice, context, stop) => Task.CompletedTask);",
        "options.AddQueue(plain, (invoice, context, stop) => Task.CompletedTask, queue => queue.Requests(cpu: \"500m\", memory: \"1Gi\"));",
        "options.AddQueue<Invoice, Handler>(plain).AddQueue<Invoice, int, Handler>(priced);",
        "int cents = await (await queues.EnqueueAsync(priced, new(7))).ResultAsync();",
        "await jobs.PauseQueueAsync(plain); await queues.CancelAsync(priced, \"id\");",
        "options.AddQueue<int>(null!, (_, _, _) => Task.CompletedTask);", // It has not become ambiguous.
    ]));

    [Fact]
    public void Each_call_with_a_wrong_type_is_an_error()
    {
        string[] calls =
        [
            .. Calls("string", "\"text\""),
            .. Calls("object", "new object()"),
            "options.AddQueue(priced, (invoice, context, stop) => Task.CompletedTask);",
            "options.AddQueue(priced, (invoice, context, stop) => Task.FromResult(\"text\"));",
            "options.AddQueue<Invoice, Handler>(priced);",
        ];

        Assert.Equal(calls.Length, Compile(calls).DistinctBy(problem => problem.Split(':')[1]).Count());
    }

    static IEnumerable<string> Calls(string type, string item) => CallsWithItem
        .Select(call => call.Replace("TYPE", type).Replace("ITEM", item))
        .SelectMany(call => new[] { call.Replace("QUEUE", "plain"), call.Replace("QUEUE", "priced") });

    static IEnumerable<string> Compile(string[] calls) => Examples.Problems(Page.Parse("docs/sample.md", $$"""
        ```csharp
        QueueName<Invoice> plain = new("plain");
        QueueName<Invoice, int> priced = new("priced");
        IGossipQueues queues = null!;
        IGossipJobs jobs = null!;
        IGossipOutbox outbox = null!;
        {{string.Join('\n', calls)}}

        record Invoice(int Number);
        record Reminder() : Invoice(1);
        class Handler : IQueueHandler<Invoice>, IQueueHandler<Invoice, int>
        {
            public Task<int> HandleAsync(Invoice item, QueueContext context, CancellationToken stop) => Task.FromResult(1);
            Task IQueueHandler<Invoice>.HandleAsync(Invoice item, QueueContext context, CancellationToken stop) => Task.CompletedTask;
        }
        ```
        """));
}
