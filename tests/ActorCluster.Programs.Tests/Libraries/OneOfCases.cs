using OneOf;
using OneOf.Types;

namespace Programs.Libraries;

public interface ITill : IGrain
{
    Task<int> Take(List<OneOf<Voucher, Coins>> payments);
    [ReadOnly] Task<OneOf<Voucher, NotFound>> VoucherAt(int index);
}

public sealed record Voucher(string Code);

public sealed record Coins(int Cents);

public sealed class TillState
{
    public List<OneOf<Voucher, Coins>> Payments { get; set; } = [];
}

public sealed class TillGrain : Grain<TillState>, ITill
{
    public Task<int> Take(List<OneOf<Voucher, Coins>> payments)
    {
        State.Payments.AddRange(payments);
        return Task.FromResult(State.Payments.Sum(payment => payment.Match(_ => 0, coins => coins.Cents)));
    }

    public Task<OneOf<Voucher, NotFound>> VoucherAt(int index) => Task.FromResult(State.Payments[index].MapT1(_ => new NotFound()));
}

sealed class OneOfCases : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var till = run.Grain<ITill>();
        if (!run.IsRestarted) await till.Take([.. run.Items.Select(i => new Voucher($"code{i}"))]);
        foreach (var n in run.CallNumbers) Assert.Equal(5 * n, await till.Take([new Coins(5)]));
        Assert.Equal("code3", (await till.VoucherAt(3)).AsT0.Code);
        Assert.True((await till.VoucherAt(run.Size)).IsT1);
    }
}
