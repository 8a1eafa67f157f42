namespace Gossip.Runtimes.Docker.Tests;

/// <summary>Podman's answers about a container that ended right after its start. Its end was never reported, and its stop hung.</summary>
public sealed class EngineTests
{
    [Fact]
    public async Task A_container_that_ends_while_it_is_inspected_is_inspected_again()
    {
        var found = await AskAsync(
            engine => engine.InspectAsync("a", default),
            (500, """{"message":"read /proc/24642/cgroup: no such process"}"""), (200, """{"Id":"a","State":{"ExitCode":7}}"""));
        Assert.Equal((false, 7), (found.IsRunning, found.ExitCode));
    }

    [Fact]
    public async Task A_signal_to_a_container_that_has_exited_is_no_fault() => Assert.False(await AskAsync(
        engine => engine.SignalAsync("a", "SIGKILL", default),
        (500, """{"message":"can only kill running containers. a is in state exited: container state improper"}""")));

    static async Task<T> AskAsync<T>(Func<Engine, Task<T>> ask, params (int Status, string Body)[] answers)
    {
        var left = new Queue<(int Status, string Body)>(answers);
        await using var fake = new FakeEngine
        {
            Override = (route, _) =>
                route != "GET /version" && left.TryDequeue(out var next) ? FakeEngine.Json(next.Status, next.Body) : null,
        };
        using var engine = new Engine(fake.Endpoint);
        return await ask(engine).WaitAsync(TimeSpan.FromSeconds(30));
    }
}
