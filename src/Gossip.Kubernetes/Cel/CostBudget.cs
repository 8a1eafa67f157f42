namespace Gossip.Kubernetes.Cel;

/// <summary>Kubernetes' limit on the steps of evaluations. Unlike their meter, it gives the same result on every node.</summary>
/// <param name="total">A larger budget that is charged too.</param>
sealed class CostBudget(long units, Meter meter, CostBudget? total = null)
{
    /// <summary>Kubernetes' limits: for one expression, for all of an object or a policy, and for a list of match conditions.</summary>
    public const long PerExpression = 1_000_000, PerObject = 10_000_000, PerMatch = 2_500_000;

    public const string SpentMessage = "validation failed due to running out of cost budget, no further validation rules will be run";

    long left = units;

    public Meter Meter => meter;

    /// <summary>Why nothing more can be evaluated; null if something can.</summary>
    /// <exception cref="OperationCanceledException"/>
    public string? WhySpent() => left < 0 ? SpentMessage : meter.IsExceeded() ? meter.Problem : null;

    /// <exception cref="LimitExceededException"/>
    public void Spend(long cost)
    {
        left -= cost;
        total?.Spend(cost);
        if (left < 0) throw new LimitExceededException();
    }
}
