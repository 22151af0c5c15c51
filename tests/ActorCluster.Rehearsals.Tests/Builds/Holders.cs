using System.Text.Json.Serialization;
using ActorCluster.Grains;

namespace Shop.Holders;

public interface IHolder : IGrain
{
    Task Touch();
}

public interface IGuidHolder : IHolder, IGrainWithGuidKey;

public interface INumberedHolder : IHolder, IGrainWithIntegerCompoundKey;

public sealed class Holder<T>
{
    public T? Value { get; set; }
}

public class HolderGrain<T> : Grain<Holder<T>>, IHolder
{
    public Task Touch() => Task.CompletedTask;
}

public sealed class GuidHolderGrain : HolderGrain<int>, IGuidHolder;

public sealed class NumberedHolderGrain : HolderGrain<int>, INumberedHolder;

public sealed class ListHolderGrain : Grain<TallyApp.TallyState>, IHolder
{
    public Task Touch()
    {
        GetList<int>("lines").Add(State.Count);
        return Task.CompletedTask;
    }
}

public sealed record Price(float Amount);

[JsonConverter(typeof(JsonStringEnumConverter<Care>))]
public enum Care
{
    None,
    Doctor,
}

public sealed class Invoice
{
    public decimal Net { get; set; }

    public decimal Total => Net * 2;

    public long Age => DateTime.UtcNow.Ticks - (long)Net;
}

public sealed class Contact
{
    public string? Email { get; set => field = value?.ToUpperInvariant(); }
}

public sealed record Wallet(string Owner, int Cents);

public sealed record Note(int Id, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Text = null);

public sealed class Counter
{
    int _total;

    public string Name { get; set; } = "";

    public int Next() => ++_total;
}
