using System.Net;
using Gossip.Core.Ports;
using Gossip.Kubernetes.Api;

namespace Gossip.Kubernetes.Tests.Api;

public sealed class ReadinessTests
{
    [Theory]
    [InlineData(false, HttpStatusCode.OK, "ok")]
    [InlineData(true, HttpStatusCode.ServiceUnavailable, "[-]NotRejoined failed: start the peers\nreadyz check failed\n")]
    public async Task Only_problems_that_fail_readiness_show_in_readyz(bool failsReadiness, HttpStatusCode status, string text)
    {
        HealthProblem[] problems = [new("DiskFull", "free some space"), new("NotRejoined", "start the peers")];
        problems[1] = problems[1] with { FailsReadiness = failsReadiness };
        await using var server = await ApiServer.StartAsync(
            new KubernetesApi((_, _) => Task.FromResult<Reply>(new HealthProblems(problems))));
        using var http = new HttpClient { BaseAddress = server.Url };

        using var response = await http.GetAsync("/readyz");

        Assert.Equal(status, response.StatusCode);
        Assert.Equal(text, await response.Content.ReadAsStringAsync());
        Assert.Equal("ok", await http.GetStringAsync("/healthz"));
        Assert.Equal("ok", await http.GetStringAsync("/livez"));
    }
}
