namespace Market.Grains;

[KindOptions(TimeToLiveSeconds = 1)]
public sealed class VoucherGrain : Grain<Tally>, IVoucher
{
    public Task<int> Use() => Task.FromResult(++State.Count);
}
