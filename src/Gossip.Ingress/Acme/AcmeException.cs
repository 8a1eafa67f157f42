namespace Gossip.Ingress.Acme;

/// <summary>An order failed. The message is for the operator.</summary>
/// <param name="retryAfter">How long the authority wants no new order; zero if it did not say.</param>
sealed class AcmeException(string message, TimeSpan retryAfter = default) : Exception(message)
{
    public TimeSpan RetryAfter => retryAfter;
}
