using Gossip.Formats.Applying;

namespace Gossip.Formats.Tests;

public sealed class OverlappingTests
{
    readonly TaskCompletionSource<int>[] responses = [.. Enumerable.Range(0, 20).Select(_ => new TaskCompletionSource<int>())];
    readonly List<int> started = [], reported = [];

    [Fact]
    public async Task Eight_run_at_once_and_their_results_come_in_order()
    {
        var run = RunAsync();
        Assert.Equal(Enumerable.Range(0, 8), started);

        for (var i = responses.Length - 1; i >= 0; i--) responses[i].SetResult(i);
        await run;

        Assert.Equal(Enumerable.Range(0, 20), reported);
    }

    [Fact]
    public async Task After_a_failure_no_more_start_and_those_that_succeeded_are_still_reported()
    {
        var run = RunAsync();
        responses[5].SetException(new IOException("later"));
        responses[2].SetException(new IOException("first"));
        foreach (var (i, response) in responses.Index()) response.TrySetResult(i);

        Assert.Equal("first", (await Assert.ThrowsAsync<IOException>(() => run)).Message);
        Assert.Equal(Enumerable.Range(0, 8), started);
        Assert.Equal([0, 1, 3, 4, 6, 7], reported);
    }

    [Theory, InlineData(0, 0), InlineData(19, 19), InlineData(20, 1)]
    public void Only_many_requests_overlap(int requests, int batches) =>
        Assert.Equal(batches, Overlapping.BatchesOf(new int[requests]).Count());

    Task RunAsync() => Overlapping.RunAsync(Enumerable.Range(0, responses.Length), Start, (_, result) => reported.Add(result));

    Task<int> Start(int request)
    {
        started.Add(request);
        return responses[request].Task;
    }
}
