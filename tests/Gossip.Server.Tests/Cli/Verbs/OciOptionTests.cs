using System.CommandLine;
using Gossip.Cli.Verbs;
using Gossip.Core.Ports;
using Gossip.Runtimes.Oci;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Tests;

namespace Gossip.Cli.Tests.Verbs;

/// <summary>The first start of a node after Docker was installed.</summary>
public sealed class OciOptionTests : IDisposable
{
    readonly DirectoryInfo data = Directory.CreateTempSubdirectory("gossip-oci-option-");

    public void Dispose() => data.Delete(recursive: true);

    [Theory]
    [InlineData("containers", "", "before Docker", true), InlineData("containers", "--oci on", "before Docker", true)]
    [InlineData("oci", "", "after Docker", true), InlineData("oci", "--oci on", "after Docker", false)]
    [InlineData("containers", "--oci off", "off", false), InlineData("containers", "--docker tcp://a:1", "off", false)]
    [InlineData("containers", "--podman tcp://a:1", "off", false), InlineData("ended", "", "off", false), InlineData("", "", "off", false)]
    public void The_runtime_stays_while_it_has_pods_unless_an_option_says_otherwise(string pod, string flags, string expected, bool warns)
    {
        TestSystem.RequireLinux(TestSystem.ProcessPods);
        if (pod.Length > 0)
        {
            var launch = IsolatedPod.Of("true");
            var directory = PodFolder.Of(Path.Combine(data.FullName, "oci"), launch.Pod);
            directory.Write(new PodFile("10.48.0.2", launch with { Template = launch.Template with { RuntimeClass = pod } }));
            if (pod == "ended") directory.Rest();
        }

        var settings = Read(flags);

        Func<RuntimeFacts, IPodRuntime?> oci = OciRuntime.OnThisMachine;
        Assert.Equal(expected, settings.Options.Runtimes.IndexOf(oci) switch { < 0 => "off", 0 => "before Docker", _ => "after Docker" });
        Assert.Equal(expected != "off", settings.UsesOci);
        Assert.Equal(warns, settings.Warnings.Contains(OciOption.KeptWarning));
    }

    NodeHost.Settings Read(string flags)
    {
        var options = new RunOptions { DockerSocket = Path.Combine(data.FullName, "docker.sock") };
        File.WriteAllText(options.DockerSocket, "");
        var command = new Command("run");
        foreach (var option in options.All) command.Options.Add(option);
        return options.Read(command.Parse($"--data \"{data.FullName}\" --key AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE= {flags}"));
    }
}
