using Xunit.v3;

namespace Gossip;

/// <summary>
/// Marks a system test or class whose behaviour a cheaper test also covers. <c>scripts/system-tests</c> leaves it to a full run.
/// </summary>
/// <param name="coveredBy">The cheaper tests, which every run has.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
sealed class CostlyAttribute(string coveredBy) : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Cost", "High"), new("CoveredBy", coveredBy)];
}
