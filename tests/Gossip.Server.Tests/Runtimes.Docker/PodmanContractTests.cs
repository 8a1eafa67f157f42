using Gossip.Core.Templates;

namespace Gossip.Runtimes.Docker.Tests;

/// <summary>The machine's Podman, with CNI.</summary>
[SystemTest]
public sealed class PodmanContractTests(PodmanFixture fixture) : EngineHostContract(fixture), IClassFixture<PodmanFixture>
{
    protected override string EngineName => RuntimeNames.Podman;
}

/// <summary>Podman 5, with netavark and a current runc.</summary>
[SystemTest]
public sealed class CurrentPodmanContractTests(CurrentPodmanFixture fixture)
    : EngineHostContract(fixture), IClassFixture<CurrentPodmanFixture>
{
    protected override bool HasCdi => true;
    protected override string EngineName => RuntimeNames.Podman;
}
