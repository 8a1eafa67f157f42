using System.Net;
using System.Net.Sockets;
using System.Text;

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
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var engine = new Engine(new Uri($"http://{listener.LocalEndpoint}"));
        _ = AnswerAsync();
        return await ask(engine).WaitAsync(TimeSpan.FromSeconds(30));

        async Task AnswerAsync()
        {
            foreach (var (status, body) in answers)
            {
                using var caller = await listener.AcceptTcpClientAsync();
                using var request = new StreamReader(caller.GetStream());
                while (await request.ReadLineAsync() is { Length: > 0 }) continue;
                var answer = $"HTTP/1.1 {status} Status\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n{body}";
                await caller.GetStream().WriteAsync(Encoding.ASCII.GetBytes(answer));
            }
        }
    }
}
