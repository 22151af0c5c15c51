using System.Runtime.CompilerServices;

namespace Programs.State;

public interface IRegister : IGrain
{
    Task<Payment> Take(Payment[] payments);
}

public sealed record Card(int Cents);

public sealed record Cash(int Cents);

/// <summary>What C# 15 generates for <c>union Payment(Card, Cash)</c>.</summary>
[Union]
public readonly struct Payment
{
    public Payment(Card value) => Value = value;

    public Payment(Cash value) => Value = value;

    public object? Value { get; }
}

public sealed class RegisterState
{
    public List<Payment> Payments { get; set; } = [];
}

public sealed class RegisterGrain : Grain<RegisterState>, IRegister
{
    public Task<Payment> Take(Payment[] payments)
    {
        State.Payments.AddRange(payments);
        var cash = State.Payments.Select(payment => payment.Value).OfType<Cash>();
        return Task.FromResult(new Payment(new Cash(cash.Sum(payment => payment.Cents))));
    }
}

sealed class UnionCases : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var register = run.Grain<IRegister>();
        if (!run.IsRestarted) await register.Take([.. run.Items.Select(cents => new Payment(new Card(cents)))]);
        foreach (var n in run.CallNumbers) Assert.Equal(new Cash(5 * n), (await register.Take([new(new Cash(5))])).Value);
    }
}
