using System.Text;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Services;
using static Gossip.Cli.Tests.Services.Objects;

namespace Gossip.Cli.Tests.Services;

public sealed class ServiceLogTests
{
    const string Ended = "terminated: {exitCode: 0}";

    [Fact]
    public async Task Replicas_are_merged_by_time_and_one_that_cannot_be_read_fails_the_command()
    {
        var (code, text) = await PrintAsync(follow: false, asked => PodOf(asked) switch
        {
            "a" => new Answer($"{At(1)} one\n{At(3)} three\n{At(4)} no line feed"),
            "long" => new Answer($"{At(2)} two\r\n{At(2)} \n"),
            "lost" => new Answer("""{"message": "its node is down"}""", 400),
            _ => List(Pod("a"), Pod("long"), Pod("lost"), Pod("new", "waiting: {}")),
        });

        Assert.Equal("a    | one\nlong | two\r\nlong | \na    | three\na    | no line feed\n", text);
        Assert.Equal(1, code);
    }

    [Fact]
    public async Task Following_covers_restarts_and_new_replicas_and_repeats_no_line()
    {
        var hasRestarted = false;
        var (code, text) = await PrintAsync(follow: true, asked =>
        {
            var isResumed = asked.Path.Contains("sinceTime=2026-01-01T00:00:01Z", StringComparison.Ordinal);
            var response = PodOf(asked) switch
            {
                "a" => new Answer($"{At(1)} same\n{At(1)} same\n" + (isResumed ? $"{At(1)} same\n{At(2)} after\n" : "")),
                "b" => new Answer($"{At(1)} hello\n"),
                _ when asked.Path.Contains("/deployments", StringComparison.Ordinal) => List(Deployment(2)),
                _ when hasRestarted => List(Pod("a", Ended, phase: "Succeeded", restarts: 1), Pod("b", Ended, phase: "Succeeded")),
                _ => List(Pod("a")),
            };
            hasRestarted |= PodOf(asked) == "a";
            return response;
        });

        Assert.Equal(
            ["a | after", "a | same", "a | same", "a | same", "b | hello"], text.TrimEnd().Split('\n').Order(StringComparer.Ordinal));
        Assert.Equal(0, code);
    }

    static string At(int second) => $"2026-01-01T00:00:0{second}.000000000Z";

    static string PodOf(Asked asked) => asked.Path.Split('?')[0].Split('/') is [.., var pod, "log"] ? pod : "";

    static Answer List(params JsonObject[] items) =>
        new($$"""{"items": [{{string.Join(',', items.Select(item => item.ToJsonString()))}}]}""");

    static async Task<(int Code, string Text)> PrintAsync(bool follow, Func<Asked, Answer> respond)
    {
        await using var node = await FakeNode.StartAsync(respond);
        using var client = new NodeClient(node.Url);
        using var output = new MemoryStream();
        var log = new ServiceLog(
            client, new Workload("Deployment", Deployment(2)), new LogRequest(null, follow, null, null, false), output);
        return (await log.PrintAsync(TestContext.Current.CancellationToken), Encoding.UTF8.GetString(output.ToArray()));
    }
}
