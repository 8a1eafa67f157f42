using System.Collections.Immutable;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Tables.Jobs;

namespace Gossip.Core.Tests.Workloads;

/// <summary>What Kubernetes documents of Jobs, as tables.</summary>
public class JobRulesTests
{
    const string Policy = """
        {"rules":[
          {"action":"FailJob","onExitCodes":{"containerName":"main","operator":"In","values":[42]}},
          {"action":"Ignore","onPodConditions":[{"type":"DisruptionTarget"}]},
          {"action":"Later","onExitCodes":{"operator":"In","values":[1]}},
          {"action":"FailIndex","onExitCodes":{"operator":"NotIn","values":[1,2]}},
          {"action":"Count","onExitCodes":{"operator":"In","values":[2]}}]}
        """;

    /// <summary>Fields are separated by a bar, each with its name.</summary>
    static JobTerms Terms(string spec) => JobTerms.Read(path =>
    {
        foreach (var field in spec.Split('|', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
            if (path == "spec." + field.Split('=', 2)[0]) return Encoding.UTF8.GetBytes(field.Split('=', 2)[1]);
        return default;
    });

    static PodFailure Failure(string codes, bool isDisrupted = false) => new(
        "default/pi-0",
        [.. codes.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(one => (one.Split('=')[0], int.Parse(one.Split('=')[1])))],
        isDisrupted);

    [Theory]
    [InlineData("main=42", false, "FailJob")]
    [InlineData("side=42", false, "FailIndex")]
    [InlineData("main=0 side=3", false, "FailIndex")]
    [InlineData("main=1", false, null)] // the rule that would fit has an action of a later version
    [InlineData("main=2", false, "Count")]
    [InlineData("main=0", false, null)]
    [InlineData("", false, null)]
    [InlineData("", true, "Ignore")]
    [InlineData("main=42", true, "FailJob")]
    public void The_first_rule_that_fits_says_what_a_failure_means(string codes, bool isDisrupted, string? expected) =>
        Assert.Equal(expected, FailurePolicy.Read(Encoding.UTF8.GetBytes(Policy)).Judge(Failure(codes, isDisrupted))?.Action.ToString());

    [Fact]
    public void A_rule_says_why_in_the_words_of_Kubernetes() => Assert.Equal(
        "Container main for pod default/pi-0 failed with exit code 42 matching FailJob rule at index 0",
        FailurePolicy.Read(Encoding.UTF8.GetBytes(Policy)).Judge(Failure("main=42"))?.Why);

    [Theory]
    [InlineData("backoffLimit=1", "main=1", false, 0, 0, nameof(AfterFailure.Again))]
    [InlineData("backoffLimit=1", "main=1", false, 1, 0, nameof(AfterFailure.Stays))]
    [InlineData("backoffLimit=1", "main=1", true, 0, 0, nameof(AfterFailure.Again))]
    [InlineData("backoffLimitPerIndex=1", "main=1", false, 50, 0, nameof(AfterFailure.Again))]
    [InlineData("backoffLimitPerIndex=1", "main=1", false, 50, 1, nameof(AfterFailure.FailsIndex))]
    [InlineData("backoffLimitPerIndex=9|podFailurePolicy=" + Policy, "main=3", false, 0, 0, nameof(AfterFailure.FailsIndex))]
    [InlineData("podFailurePolicy=" + Policy, "main=3", false, 0, 0, nameof(AfterFailure.Again))]
    [InlineData("podFailurePolicy=" + Policy, "main=42", false, 0, 0, nameof(AfterFailure.FailsJob))]
    [InlineData("podFailurePolicy=" + Policy, "", true, 9, 0, nameof(AfterFailure.AgainUncounted))]
    public void A_failure_has_consequences_by_the_terms(
        string spec, string codes, bool isDisrupted, int ofJob, int ofIndex, string expected) =>
        Assert.Equal(expected, JobRules.Judge(Terms(spec), Failure(codes, isDisrupted), ofJob, ofIndex).What.ToString());

    [Theory]
    [InlineData("parallelism=3", nameof(AfterFailure.FailsIndex)), InlineData("parallelism=3|completions=3", nameof(AfterFailure.Again))]
    public void A_work_queue_replaces_no_pod_after_one_has_succeeded(string spec, string expected) =>
        Assert.Equal(expected, JobRules.Judge(Terms(spec), Failure("main=1"), 0, 0, hasSuccess: true).What.ToString());

    [Theory]
    [InlineData("completions=3", "0 1", 0, 0, "", "", null)]
    [InlineData("parallelism=3", "0", 1, 1, "", "", null)]
    [InlineData("parallelism=3", "0", 2, 2, "", "", "")]
    [InlineData("completions=3", "0 1 2", 0, 0, "", "", "")]
    [InlineData("completions=3", "0 1", 0, 6, "pi-2", "", "BackoffLimitExceeded")]
    [InlineData("completions=3", "0 1", 1, 1, "", "why", "PodFailurePolicy")]
    [InlineData("completions=3|backoffLimitPerIndex=1", "0 1", 0, 99, "", "", null)]
    [InlineData("completions=3|backoffLimitPerIndex=1", "0 1", 1, 2, "", "", "FailedIndexes")]
    [InlineData("completions=3|backoffLimitPerIndex=1|backoffLimit=4", "0", 1, 5, "", "", "BackoffLimitExceeded")]
    [InlineData("completions=9|backoffLimitPerIndex=1|maxFailedIndexes=1", "0", 1, 2, "", "", null)]
    [InlineData("completions=9|backoffLimitPerIndex=1|maxFailedIndexes=1", "0", 2, 4, "", "", "MaxFailedIndexesExceeded")]
    [InlineData("completions=9|successPolicy={\"rules\":[{\"succeededIndexes\":\"0,2-4\"}]}", "0 2 3", 0, 0, "", "", null)]
    [InlineData("completions=9|successPolicy={\"rules\":[{\"succeededIndexes\":\"0,2-4\"}]}", "0 2 3 4", 0, 0, "", "", "")]
    [InlineData("completions=9|successPolicy={\"rules\":[{\"succeededIndexes\":\"2-4\",\"succeededCount\":1}]}", "0 1", 0, 0, "", "", null)]
    [InlineData("completions=9|successPolicy={\"rules\":[{\"succeededIndexes\":\"2-4\",\"succeededCount\":1}]}", "3", 0, 0, "", "", "")]
    [InlineData("completions=9|successPolicy={\"rules\":[{\"succeededCount\":2}]}", "3 8", 0, 0, "", "", "")]
    public void A_job_is_over_by_its_terms(
        string spec, string succeeded, int lost, int failures, string failed, string broken, string? expected)
    {
        var indexes = succeeded.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse).ToHashSet();
        var end = JobRules.EndOf(Terms(spec), new JobProgress(indexes, lost, failures, failed, broken), isLate: false);
        Assert.Equal(expected, end?.Failure);
    }
}
