using System.Collections.Concurrent;
using ActorCluster.Grains;
using ActorCluster.Workflows;

namespace ActorCluster.Testing;

public sealed record RentalStatus(string Customer, int Days);

public sealed record GetPrice(long PerDay = 10) : IWorkflowQuery<long>;

public sealed record Extend(int Days) : IWorkflowUpdate<int>;

public sealed record Granted;

public sealed record Returned(string By);

public sealed record Refund(string Customer, bool Compensates = false);

/// <summary>Has a query, an update, a custom status and a keyed signal, for the tests of the operator tools.</summary>
[Workflow("rental")]
public sealed class RentalWorkflow : Workflow<string, int>
{
    /// <summary>The handler of an extension by this many days fails.</summary>
    public const int Unlucky = 13;

    /// <summary>An extension by this many days waits for the signal <see cref="Granted"/>.</summary>
    public const int Long = 100;

    public static void AddTo(GrainKinds kinds) => kinds
        .AddWorkflows(() => new RentalWorkflow(), () => new RefundWorkflow(), () => new WashWorkflow())
        .AddWorkflows(new WorkflowOptions { Retention = TimeSpan.FromSeconds(1) }, () => new VoucherWorkflow());

    public override async Task<int> RunAsync(WorkflowContext flow, string input)
    {
        var days = 1;
        flow.SetStatus(new RentalStatus(input, days));
        flow.OnQuery((GetPrice query) => days * query.PerDay);
        flow.OnUpdate(
            async (Extend extension) =>
            {
                if (extension.Days == Unlucky) throw new InvalidOperationException($"No car is free for {input}.");
                if (extension.Days == Long) await flow.WaitForSignal<Granted>();
                days += extension.Days;
                flow.SetStatus(new RentalStatus(input, days));
                return days;
            },
            validate: extension =>
            {
                if (extension.Days < 1) throw new InvalidOperationException("An extension needs at least one day.");
            });
        await flow.WaitUntil(() => days > 1);
        await flow.WaitForKeyedSignal<Returned>("car/1");
        return days;
    }
}

/// <summary>Fails in its second step, which succeeds when it is retried.</summary>
[Workflow("refund")]
public sealed class RefundWorkflow : Workflow<Refund, int>
{
    static readonly ConcurrentDictionary<string, bool> Attempted = new(StringComparer.Ordinal);
    static readonly StepOptions Once = new() { MaxAttempts = 1 };

    public override async Task<int> RunAsync(WorkflowContext flow, Refund input)
    {
        var customer = input.Customer;
        flow.SetBusinessKey(customer);
        var cents = await flow.Step("quote", _ => Task.FromResult(customer.Length));
        try
        {
            return await flow.Step("pay", step => Pay(step.IdempotencyKey, cents), Once);
        }
        catch (WorkflowOperationException) when (input.Compensates)
        {
            await flow.Step("apologize", _ => Task.CompletedTask);
            throw;
        }
    }

    static Task<int> Pay(string key, int cents) =>
        Attempted.TryAdd(key, true) ? throw new IOException("The bank is closed.", new TimeoutException("No reply.")) : Task.FromResult(cents);
}

/// <summary>Has one step that saves a checkpoint and runs until it is canceled, and one that waits for the same limit.</summary>
[Workflow("wash")]
public sealed class WashWorkflow : Workflow<string, int>
{
    public override async Task<int> RunAsync(WorkflowContext flow, string input)
    {
        // An item shows only values that the history has, so the cars follow the bay in the input.
        var words = input.Split(' ');
        var options = new StepOptions { Limits = [new WorkflowLimit("bay", words[0]) { Concurrency = 1 }] };
        var cars = words[1..];
        await Task.WhenAll(cars.Select(car => flow.Step("wash", step => WashAsync(step, car), options)));
        return cars.Length;
    }

    static async Task WashAsync(StepContext step, string car)
    {
        await step.HeartbeatAsync($"{car} is soaped");
        await Task.Delay(Timeout.Infinite, step.CancellationToken);
    }
}

/// <summary>Waits for a signal, so that its ID is remembered after its short retention.</summary>
[Workflow("voucher")]
public sealed class VoucherWorkflow : Workflow<int, int>
{
    public override async Task<int> RunAsync(WorkflowContext flow, int input)
    {
        await flow.WaitForSignal<Granted>();
        return input;
    }
}
