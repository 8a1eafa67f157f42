namespace Gossip.Kubernetes.Cel;

/// <summary>Bounds the time and memory of evaluations, in units close to Kubernetes': one for a variable, a field or a call.</summary>
/// <param name="total">A larger budget that is charged too.</param>
sealed class CostBudget(long units, CostBudget? total = null)
{
    /// <summary>Kubernetes' limits: for one expression, for all of an object or a policy, and for a list of match conditions.</summary>
    public const long PerExpression = 1_000_000, PerObject = 10_000_000, PerMatch = 2_500_000;

    public const string SpentMessage = "validation failed due to running out of cost budget, no further validation rules will be run";

    long hundredths = units * 100;

    public bool IsSpent => hundredths < 0;

    public void Spend(long cost) => Scan(cost * 100);

    /// <summary>For items that are compared or copied, and for characters that are allocated.</summary>
    public void Visit(long items) => Scan(items * 10);

    /// <summary>For characters that are read.</summary>
    /// <exception cref="CostExceededException"/>
    public void Scan(long characters)
    {
        hundredths -= characters;
        total?.Scan(characters);
        if (IsSpent) throw new CostExceededException();
    }
}

sealed class CostExceededException : Exception;
