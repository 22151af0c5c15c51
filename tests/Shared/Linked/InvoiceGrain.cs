using ActorCluster.Grains;

namespace ActorCluster.Testing.Invoices;

public enum InvoiceStatus { Open, Paid, Void }

public sealed record Address(string City);

/// <summary>The state that the tests of queries search.</summary>
[GrainIndex(nameof(Status), nameof(Due)), GrainIndex("ShipTo.City")]
public record Invoice
{
    public static readonly DateTimeOffset Start = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    static readonly string[] Customers = ["ann", "anna", "", "O'Neil and Co", "ünal", "\U0001F600", "\uFFFD"];

    public int Number { get; init; }
    public InvoiceStatus Status { get; init; }
    public DateTimeOffset? Due { get; init; }
    [Indexed] public string Customer { get; init; } = "";
    [Indexed] public decimal Total { get; init; }
    [Indexed] public bool IsUrgent { get; init; }
    public float Weight { get; init; }
    public char Grade { get; init; } = 'A';
    public Address? ShipTo { get; init; }
    public Dictionary<string, string> Labels { get; init; } = [];

    public static string IdOf(int number) => FormattableString.Invariant($"i{number:D5}");

    public static Invoice Of(int number) => new()
    {
        Number = number,
        Status = (InvoiceStatus)(number % 3),
        Due = number % 11 == 0 ? null : Start.AddHours(number * 37 % 50).ToOffset(TimeSpan.FromHours(number % 5)),
        Customer = Customers[number % Customers.Length],
        Total = ((number * 13 % 40) - 10) / 2m,
        IsUrgent = number % 4 == 0,
        Weight = number % 10 / 10f,
        Grade = (char)('A' + (number % 6)),
        ShipTo = number % 2 == 0 ? null : new(number % 4 == 1 ? "Oslo" : "Lima"),
        Labels = number % 9 == 0 ? new() { ["cost-center"] = "7" } : [],
    };
}

public interface IInvoice : IGrain
{
    Task Put(Invoice invoice);

    Task Delete();

    Task<long> CountOfSameCustomer();
}

public class InvoiceGrain : Grain<Invoice>, IInvoice
{
    public Task Put(Invoice invoice) => Task.FromResult(State = invoice);

    public Task Delete()
    {
        DeleteState();
        return Task.CompletedTask;
    }

    public Task<long> CountOfSameCustomer() => Grains.Query<Invoice>(Kind).Where(invoice => invoice.Customer == State.Customer).CountAsync();
}
