using Stripe;

namespace Programs.Libraries;

public interface IBilling : IGrain
{
    Task Import(List<Customer> customers);
    Task<Customer> Credit(string id, long cents);
}

public sealed class BillingState
{
    public long Credited { get; set; }
}

public sealed class BillingGrain : Grain<BillingState>, IBilling
{
    DurableDictionary<string, Customer> Customers => GetDictionary<string, Customer>("customers");

    public Task Import(List<Customer> customers)
    {
        foreach (var customer in customers) Customers[customer.Id] = customer;
        return Task.CompletedTask;
    }

    public Task<Customer> Credit(string id, long cents)
    {
        Customers[id].Balance += cents;
        State.Credited += cents;
        return Task.FromResult(Customers[id]);
    }
}

sealed class StripeCustomers : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var billing = run.Grain<IBilling>();
        if (!run.IsRestarted) await billing.Import([.. run.Items.Select(i => new Customer { Id = $"cus_{i}", Address = new() { City = "Oslo" } })]);
        foreach (var n in run.CallNumbers)
        {
            var customer = await billing.Credit("cus_3", 5);
            Assert.Equal((5L * n, "Oslo"), (customer.Balance, customer.Address.City));
        }
    }
}
