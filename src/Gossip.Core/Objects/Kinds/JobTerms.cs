namespace Gossip.Core.Kinds;

/// <summary>What a Job says of its pods' number and end; with Kubernetes' defaults.</summary>
/// <param name="Completions">How many pods have to do well.</param>
/// <param name="Parallelism">How many run at a time.</param>
/// <param name="BackoffLimit">So many may fail; one more, and the Job has.</param>
/// <param name="Deadline">From its start or its last resumption; null for none.</param>
/// <param name="KeptFor">Once it is over, so long it stays; null for ever.</param>
readonly record struct JobTerms(
    int Completions, int Parallelism, int BackoffLimit, bool IsIndexed, bool IsSuspended, TimeSpan? Deadline, TimeSpan? KeptFor)
{
    /// <summary>So many runs of one index may fail; one more, and the index has. Null where only those of the whole Job count.</summary>
    public int? BackoffLimitPerIndex { get; init; }

    /// <summary>So many indexes may fail; one more, and the Job has.</summary>
    public int FailedIndexesMost { get; init; }

    /// <summary>What certain failures mean.</summary>
    public FailurePolicy Failure { get; init; }

    /// <summary>When fewer than all completions are enough.</summary>
    public SuccessPolicy Success { get; init; }

    /// <summary>It names no completions: once a pod has succeeded the work is done, and no failed pod is replaced.</summary>
    public bool IsWorkQueue { get; init; }

    /// <summary>Its <see cref="FinishedMark"/>; null for none.</summary>
    public string? Finished { get; init; }

    public const string CompletionsField = "spec.completions", ParallelismField = "spec.parallelism", SuspendField = "spec.suspend";

    /// <param name="json">The value of a field; empty when the object does not have it.</param>
    public static JobTerms Read(Func<string, ReadOnlyMemory<byte>> json)
    {
        var parallelism = Math.Max(0, WorkloadSpec.ReadNumber(json(ParallelismField), 1));
        var ofIndex = WorkloadSpec.ReadNumber(json("spec.backoffLimitPerIndex"), -1);
        return new JobTerms(
            Math.Max(0, WorkloadSpec.ReadNumber(json(CompletionsField), Math.Max(1, parallelism))), parallelism,
            Math.Max(0, WorkloadSpec.ReadNumber(json("spec.backoffLimit"), ofIndex < 0 ? 6 : int.MaxValue)),
            json("spec.completionMode").Span.SequenceEqual("\"Indexed\""u8), json(SuspendField).Span.SequenceEqual("true"u8),
            Seconds(json("spec.activeDeadlineSeconds")), Seconds(json("spec.ttlSecondsAfterFinished")))
        {
            Finished = FinishedMark.In(json(Replication.Fields.Annotations)),
            IsWorkQueue = json(CompletionsField).IsEmpty,
            BackoffLimitPerIndex = ofIndex < 0 ? null : ofIndex,
            FailedIndexesMost = WorkloadSpec.ReadNumber(json("spec.maxFailedIndexes"), int.MaxValue),
            Failure = FailurePolicy.Read(json(FailurePolicy.Field)),
            Success = SuccessPolicy.Read(json("spec.successPolicy")),
        };
    }

    /// <summary>Whether the first failure of a pod is final. It reads less than <see cref="Read"/>.</summary>
    public static bool ForbidsRetries(Func<string, ReadOnlyMemory<byte>> json) =>
        json("spec.backoffLimit").Span.SequenceEqual("0"u8) || json("spec.backoffLimitPerIndex").Span.SequenceEqual("0"u8);

    /// <summary>Its user asked that a pod is replaced only once it has ended.</summary>
    public static bool ForbidsOverlap(Func<string, ReadOnlyMemory<byte>> json) =>
        json("spec.podReplacementPolicy").Span.SequenceEqual("\"Failed\""u8);

    static TimeSpan? Seconds(ReadOnlyMemory<byte> json) =>
        WorkloadSpec.ReadNumber(json, -1) is >= 0 and var seconds ? TimeSpan.FromSeconds(seconds) : null;
}
