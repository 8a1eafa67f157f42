using Gossip.Node;
using Gossip.Node.Sealing;
using Microsoft.Extensions.Options;

namespace Gossip.Runtimes.Processes.Tests;

public sealed class AddProcessTests
{
    [SystemTest]
    [Fact]
    public async Task A_declared_process_gets_its_arguments_and_variables_as_written()
    {
        TestSystem.RequireLinux(TestSystem.ProcessPods);
        var directory = Directory.CreateTempSubdirectory("gossip-add-process-");
        var options = new GossipOptions { Name = "a", Keyring = Keyring.Generate(), Port = 0 };
        options.Runtimes.Add(ProcessRuntime.OnThisMachine(ProcessIsolation.None));
        options.AddProcess("writer", ["/bin/sh", "-c", """printf '%s|%s' "$0" "$SECRET" > out"""], configure: process =>
        {
            process.WithArguments("$(SECRET) two words").WithEnvironment("SECRET", "pa$$word").WithWorkingDirectory(directory.FullName);
            process.RestartPolicy = RestartPolicy.OnFailure;
        });
        await using (var node = new GossipNode(Options.Create(options)))
        {
            await node.StartAsync(default);
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
            for (var view = await node.LookAsync(); !view.Pods.Any(pod => pod.HasEnded);)
                view = await node.ChangesSinceAsync(view.Version, timeout.Token);
        }

        Assert.Equal("$(SECRET) two words|pa$$word", File.ReadAllText(Path.Combine(directory.FullName, "out")));
        directory.Delete(recursive: true);
    }

    [Fact]
    public void An_empty_command_is_named_at_the_start()
    {
        TestSystem.RequireLinux(TestSystem.ProcessPods);
        var options = new GossipOptions { Keyring = Keyring.Generate() }.AddProcess("writer", []);

        Assert.Equal(["Workloads: writer: the command is empty; name a program"],
            new GossipOptionsCheck().Validate(null, options).Failures!);
    }
}
