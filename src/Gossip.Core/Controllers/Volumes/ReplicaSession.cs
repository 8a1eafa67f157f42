using Gossip.Core.Primitives;

namespace Gossip.Core.Volumes;

/// <summary>What an owner asks of a replica or successor during one session. It runs one check and one other task at a time.</summary>
sealed class ReplicaSession(Uid claim, string node, long number)
{
    static readonly TimeSpan CheckEvery = TimeSpan.FromSeconds(1);
    public static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Writes wait for this call.</summary>
    public static readonly TimeSpan ResumeTimeout = TimeSpan.FromSeconds(10);

    /// <summary>For calls that sync a whole image.</summary>
    static readonly TimeSpan SyncTimeout = TimeSpan.FromMinutes(10);

    SessionTask? checking, working;
    Instant checkAt, workAt;

    public string Node => node;
    public long Number => number;
    public PeerState Peer { get; private set; } = new();

    /// <summary>The record says so. Then a call that fails is no reason to drop it: its node may only be restarting.</summary>
    public bool IsInSync { get; set; }

    /// <summary>Why it is <see cref="ReplicaState.Gone"/>, if that was an error.</summary>
    public string? Failure { get; private set; }

    /// <inheritdoc cref="ReplicaResponse.FreeSpace"/>
    public long? FreeSpace { get; private set; }

    /// <summary>Null while one runs or the last is recent.</summary>
    public SessionTask? Check(Instant now) =>
        checking is not null || now < checkAt ? null : checking = new CallReplica(node, Request(ReplicaOperation.Check), CheckTimeout);

    /// <summary>The task for a step of the rules; null while another runs. The rules repeat the step until it is done.</summary>
    public SessionTask? Begin(VolumeStep step, CopyStatus copy, Instant now)
    {
        if (working is not null || now < workAt) return null;
        return working = step.Action switch
        {
            VolumeAction.Serve => new CallReplica(node, Request(ReplicaOperation.Serve) with { Size = copy.Length }, SyncTimeout),
            VolumeAction.Resume => new CallReplica(node, Request(ReplicaOperation.Resume), ResumeTimeout),
            VolumeAction.Confirm =>
                new CallReplica(node, Request(ReplicaOperation.Confirm) with { Version = step.Record!.Version }, SyncTimeout),
            _ => new CopyDifferences(node, number),
        };
    }

    public void OnEnded(ReportTask report, Instant now)
    {
        if (ReferenceEquals(report.Task, checking)) OnChecked(report.Response, now);
        else if (ReferenceEquals(report.Task, working)) OnWorked(report, now);
    }

    /// <summary>A daemon takes a new writer only through a new call.</summary>
    public ReplicaEndpoint? TakeEndpoint()
    {
        var endpoint = Peer.Endpoint;
        Peer = Peer with { Endpoint = null };
        return endpoint;
    }

    /// <summary>What was heard of its daemon is too old for the next decision.</summary>
    public void Forget()
    {
        checking = null;
        checkAt = default;
        Learn(ReplicaState.Unknown);
    }

    public void SetStalled(bool isStalled) => Peer = Peer with { IsStalled = isStalled };

    public void Fail(string why)
    {
        Failure = $"node {node}: {why}";
        Learn(ReplicaState.Gone);
    }

    void OnChecked(ReplicaResponse? response, Instant now)
    {
        checking = null;
        checkAt = now + CheckEvery;
        FreeSpace = response?.FreeSpace ?? FreeSpace;
        Learn(response switch
        {
            null => ReplicaState.Silent,
            { IsServing: true } => ReplicaState.Serving,
            { IsClean: true } => ReplicaState.Waiting,
            _ => ReplicaState.Gone,
        });
    }

    void OnWorked(ReportTask report, Instant now)
    {
        working = null;
        var request = (report.Task as CallReplica)?.Request;
        if (report.Error is not null && request?.Operation == ReplicaOperation.Confirm && IsInSync)
        {
            workAt = now + CheckEvery;
            Learn(ReplicaState.Silent);
        }
        else if (report.Error is { } error) Fail(error);
        else if (request is null) Peer = Peer with { HasCaughtUp = true };
        else if (request.Operation != ReplicaOperation.Confirm) Peer = Peer with { Endpoint = report.Response!.Endpoint };
        else if (report.Response!.IsServing) Peer = Peer with { Confirmed = request.Version };
        else Learn(ReplicaState.Gone);
    }

    /// <summary>A daemon that has ended never comes back in the same session.</summary>
    void Learn(ReplicaState state)
    {
        if (Peer.State != ReplicaState.Gone) Peer = Peer with { State = state };
    }

    ReplicaRequest Request(ReplicaOperation operation) => new(claim, operation, number);
}
