using Gossip.Cli.Setup;

namespace Gossip.Cli.Tests.Setup;

/// <summary>Node a leaves. Each letter is a node.</summary>
public sealed class VoterHandoverTests
{
    [Theory]
    [InlineData("b", "bc", "")]
    [InlineData("a", "b", "add b, remove a")]
    [InlineData("ab", "bc", "remove a")]
    [InlineData("abc", "bc", "remove a")]
    [InlineData("abc", "bcd", "add d, remove a")]
    [InlineData("abc", "bd", "add d, remove a")]
    [InlineData("abcde", "bcd", "remove a")]
    public void It_hands_its_vote_to_a_live_node(string voters, string alive, string steps) =>
        Assert.Equal(steps, string.Join(", ", Plan(voters, alive)!.Select(step => $"{step.Action} {step.Node}")));

    [Theory]
    [InlineData("a", "")]
    [InlineData("abc", "b")]
    [InlineData("abc", "de")]
    [InlineData("abcde", "bc")]
    public void It_cannot_leave_if_the_rest_would_have_no_majority(string voters, string alive) => Assert.Null(Plan(voters, alive));

    static List<VoterStep>? Plan(string voters, string alive) =>
        VoterHandover.Plan([.. voters.Select(char.ToString)], [.. alive.Select(char.ToString)], "a");
}
