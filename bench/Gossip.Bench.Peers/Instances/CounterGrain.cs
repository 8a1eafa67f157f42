namespace Gossip.Bench.Peers.Instances;

interface ICounterGrain : IGrainWithStringKey
{
    Task<int> HitAsync();
}

sealed class CounterGrain : Grain, ICounterGrain
{
    int hits;

    public Task<int> HitAsync() => Task.FromResult(++hits);
}
