using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Runtimes.Docker.Tests;

public sealed class EngineVersionTests
{
    [Theory]
    [InlineData("1.12", "1.40", "1.40")]
    [InlineData("1.12", "1.41", "1.41")] // Docker 20.10
    [InlineData("1.24", "1.47", "1.47")]
    [InlineData("1.44", "1.52", "1.51")] // Docker 29.0
    [InlineData("1.55", "1.70", "1.55")]
    public async Task Requests_use_a_version_that_both_sides_support(string min, string max, string expected)
    {
        await using var fake = new FakeEngine { Api = (min, max) };
        await fake.StartAsync();
        await fake.RunAsync();

        await fake.Reports.Await<ContainerStarted>();
        Assert.All(fake.Requests.Where(one => one.Path != "/version"), one => Assert.StartsWith($"/v{expected}/", one.Path));
    }

    [Theory]
    [InlineData("1.12", "1.39", "Upgrade the engine")]
    [InlineData("1.58", "1.70", "Upgrade Gossip")]
    [InlineData("", "", "no API version")]
    public async Task An_engine_without_a_common_version_is_reported_with_the_remedy(string min, string max, string remedy)
    {
        await using var fake = new FakeEngine { Api = (min, max) };
        await fake.StartAsync();
        var problem = Assert.Single((await EngineCheck.RunAsync(fake.Endpoint, default)).Problems);

        Assert.Contains(remedy, (await fake.Reports.Await<RuntimeLost>()).Message);
        Assert.Contains(remedy, problem.Problem);
        Assert.True(problem.IsFatal);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_version_is_negotiated_again_when_the_engine_is_upgraded(bool isPodman)
    {
        await using var fake = new FakeEngine();
        using var engine = new Engine(fake.Endpoint, isPodman);
        await engine.ImagesAsync(default);
        Assert.Equal(isPodman ? 1 : 2, fake.Requests.Count);
        fake.Api = ("1.44", "1.52");
        await engine.ImagesAsync(default);

        Assert.Equal("/v1.51/images/json", fake.Requests.Last().Path);
    }

    [Fact]
    public async Task The_check_reports_a_missing_controller_with_its_fix()
    {
        await using var fake = new FakeEngine();
        var report = await EngineCheck.RunAsync(fake.Endpoint, default);

        Assert.Equal(("Docker", "99.0.1", "1.41"), (report.Name, report.Version, report.ApiVersion));
        Assert.Contains("cgroup_enable=memory", Assert.Single(report.Problems).Fix);
    }

    [Fact]
    public async Task The_engine_s_warnings_reach_the_log_and_the_pod()
    {
        await using var fake = new FakeEngine();
        await fake.StartAsync();
        var pod = await fake.PrepareAsync();
        fake.Override = (route, _) =>
            route == "POST /containers/create" ? FakeEngine.Json(201, """{"Id":"a","Warnings":["Limitation discarded."]}""") : null;
        await fake.Runtime.StartContainerAsync(pod, ContainerStart.Bare("main", 0), default);

        Assert.Equal("Limitation discarded.", (await fake.Reports.Await<ContainerProgress>(one => one.Reason == "EngineWarning")).Message);
        Assert.Contains(new NodeNote(NoteLevel.Warning, "EngineWarning", "default/web-1", "Limitation discarded."), fake.Notes);
    }
}
