using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Security.Limits;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.Kubernetes.Tests.Security.Limits;

/// <summary>One caller's requests, its lists most of all, leave something to others.</summary>
public sealed class SharesTests
{
    static readonly Caller Ann = Caller.Known("ann", []), Bob = Caller.Known("bob", []);

    [Fact]
    public async Task One_caller_s_lists_wait_for_each_other_and_for_nobody_else()
    {
        var shares = new Shares(requests: 3, lists: 1);
        var first = new Answering();
        Assert.True(await shares.TryTakeAsync(first.Context, Ann, isList: true));
        var second = shares.TryTakeAsync(new Answering().Context, Ann, isList: true).AsTask();
        Assert.True(await shares.TryTakeAsync(new Answering().Context, Ann, isList: false));
        Assert.False(await shares.TryTakeAsync(new Answering().Context, Ann, isList: false)); // three are going
        Assert.True(await shares.TryTakeAsync(new Answering().Context, Bob, isList: true));
        Assert.False(second.IsCompleted);

        await first.EndAsync();
        Assert.True(await second.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken));
        Assert.True(await shares.TryTakeAsync(new Answering().Context, Ann, isList: false));
    }

    [Fact]
    public async Task A_list_that_is_aborted_while_it_waits_frees_its_request_and_no_turn()
    {
        var shares = new Shares(requests: 2, lists: 1);
        Assert.True(await shares.TryTakeAsync(new Answering().Context, Ann, isList: true));
        var aborted = new Answering { Context = { RequestAborted = new CancellationToken(canceled: true) } };
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => shares.TryTakeAsync(aborted.Context, Ann, isList: true).AsTask());

        await aborted.EndAsync();

        Assert.False(shares.TryTakeAsync(new Answering().Context, Ann, isList: true).IsCompleted); // neither rejected nor served
    }

    /// <summary>A request whose answer ends when the test says so.</summary>
    sealed class Answering : HttpResponseFeature
    {
        readonly List<(Func<object, Task> Act, object State)> ends = [];

        public Answering()
        {
            Context = new DefaultHttpContext();
            Context.Features.Set<IHttpResponseFeature>(this);
        }

        public HttpContext Context { get; }

        public override void OnCompleted(Func<object, Task> callback, object state) => ends.Add((callback, state));

        public async Task EndAsync()
        {
            foreach (var (act, state) in ends) await act(state);
        }
    }
}
