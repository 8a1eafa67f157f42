using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Node.Sealing;

namespace Gossip.Cli.Tests.Client;

/// <summary>A user with a kubeconfig and no key, whose node dies.</summary>
[Collection<ChangesTheProcess>]
public sealed class FailoverTests : IAsyncLifetime
{
    const string Voters = """{"voters": ["n1"], "version": 1}""";

    readonly Keyring key = Keyring.Generate();
    readonly Laptop laptop = new();
    FakeNode first = null!, second = null!, stranger = null!;
    Func<Asked, bool> firstDrops = _ => false;
    bool isFirstDown;

    public async ValueTask InitializeAsync()
    {
        first = await FakeNode.StartAsync(asked => (isFirstDown |= firstDrops(asked)) ? Answer.None : Respond(asked), key);
        second = await FakeNode.StartAsync(Respond, key);
        stranger = await FakeNode.StartAsync(Respond, Keyring.Generate());
        laptop.LogIn("gossip", first.Url, key, "ann");
    }

    public async ValueTask DisposeAsync()
    {
        laptop.Dispose();
        foreach (var node in (FakeNode[])[first, second, stranger]) await node.DisposeAsync();
    }

    [Fact]
    public async Task A_command_moves_to_a_node_that_an_earlier_one_learned_of_and_never_to_a_stranger()
    {
        Assert.Equal("", (await VerbRun.RunAsync(null, "voters")).Error);
        await first.DisposeAsync();

        var run = await VerbRun.RunAsync(null, "voters", "add", "n1");

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Contains($"so {second.Url} is used", run.Error, StringComparison.Ordinal);
        Assert.Equal("ann", Assert.Single(second.Asked, asked => asked.Method != "GET").User);
        Assert.Empty(stranger.Asked);
    }

    [Fact]
    public async Task A_read_that_gets_no_response_is_repeated_elsewhere()
    {
        firstDrops = asked => asked.Path.EndsWith("voters", StringComparison.Ordinal);

        Assert.Equal(0, (await VerbRun.RunAsync(null, "voters")).ExitCode);
        Assert.Contains(second.Asked, asked => asked.Path == "/gossip/v1/voters");
    }

    [Theory, InlineData(1, 0), InlineData(2, 1)]
    public async Task A_read_is_repeated_once_at_an_address_that_responds_again(int resets, int exitCode)
    {
        await using var floating = await FakeNode.StartAsync(
            asked => asked.Path.EndsWith("voters", StringComparison.Ordinal) && resets-- > 0 ? Answer.None : new Answer(Voters), key);
        laptop.LogIn("gossip", floating.Url, key, "ann");

        Assert.Equal(exitCode, (await VerbRun.RunAsync(null, "voters")).ExitCode);
    }

    [Theory, InlineData(1, 0), InlineData(2, 1)]
    public async Task An_uncordon_is_repeated_once_at_an_address_that_responds_again(int resets, int exitCode)
    {
        await using var floating = await FakeNode.StartAsync(
            asked => asked.Method == "PATCH" && resets-- > 0 ? Answer.None : new Answer(Voters), key);
        laptop.LogIn("gossip", floating.Url, key, "ann");

        var run = await VerbRun.RunAsync(null, "uncordon", "n1");

        Assert.Equal(exitCode, run.ExitCode);
        Assert.Equal(exitCode != 0, run.Error.Contains("may or may not have been made", StringComparison.Ordinal));
        var patches = floating.Asked.Where(asked => asked.Method == "PATCH").Select(asked => asked.Body);
        Assert.Equal(Enumerable.Repeat("""{"spec":{"unschedulable":null}}""", 2), patches);
    }

    [Fact]
    public async Task A_write_that_may_have_arrived_is_not_repeated()
    {
        firstDrops = asked => asked.Method != "GET";

        var run = await VerbRun.RunAsync(null, "voters", "add", "n1");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("may or may not have been made", run.Error, StringComparison.Ordinal);
        Assert.Single(first.Asked.Concat(second.Asked), asked => asked.Method != "GET");
    }

    [Fact]
    public async Task A_write_that_found_no_node_goes_to_another()
    {
        using var client = new NodeClient(first.Url, mayMove: true);
        await client.GetAsync("gossip/v1/voters", default);
        await first.DisposeAsync();
        // Uses up the pooled connection, of which the client cannot know whether it carried the write.
        await Record.ExceptionAsync(() => client.PostAsync("warm-up", new JsonObject(), default));

        await client.PostAsync("write", new JsonObject { ["a"] = 1 }, default);

        Assert.Equal("""{"a":1}""", Assert.Single(second.Asked, asked => asked.Path == "/write").Body);
    }

    [Fact]
    public async Task A_named_server_gets_the_users_own_login_and_is_not_left()
    {
        laptop.LogIn("other", stranger.Url, Keyring.Generate(), "bob");
        Assert.Equal(0, (await VerbRun.RunAsync(null, "voters", "--server", second.Url)).ExitCode);
        Assert.Equal("ann", Assert.Single(second.Asked, asked => asked.Path == "/gossip/v1/voters").User);

        laptop.LogIn("gossip", first.Url, key, "ann");
        await VerbRun.RunAsync(null, "voters");
        await first.DisposeAsync();
        Assert.Equal(1, (await VerbRun.RunAsync(null, "voters", "--server", first.Url)).ExitCode);

        var rejected = await VerbRun.RunAsync(null, "voters", "--server", stranger.Url);
        Assert.Contains("is not from a cluster that you know", rejected.Error, StringComparison.Ordinal);
        Assert.Empty(stranger.Asked);
    }

    Answer Respond(Asked asked) => asked.Path.EndsWith("/servers", StringComparison.Ordinal)
        ? new Answer($$"""{"servers": ["{{stranger.Url}}", "{{first.Url}}", "{{second.Url}}"]}""")
        : new Answer(Voters);
}
