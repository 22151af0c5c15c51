using System.Text;
using System.Text.Json;
using ActorCluster;
using ActorCluster.Grains;

namespace Ingestion;

/// <summary>A reading of a meter. Each meter numbers its readings from 1.</summary>
public sealed record Reading(int Number, int Watts);

/// <summary>The body of a broker's message. The subscribers parse it, so an invalid one parks only its meter.</summary>
/// <param name="Json">The body.</param>
/// <param name="Problem">Why the topic cannot store the body, or null.</param>
public sealed record MeterMessage(string Json, string? Problem = null)
{
    /// <summary>No meter has this key, because a subject cannot contain a space.</summary>
    public const string InvalidSubjectKey = "invalid subject";

    /// <summary>An event can have 64 KiB, including the escaping of its text.</summary>
    const int MaxBytes = 63 * 1024;

    public static readonly KeyedTopic Topic = new("readings");

    /// <summary>Returns the event for a broker's message. A message that the topic would reject becomes an event that parks its key.</summary>
    public static KeyedEvent EventOf(ulong sequence, string meter, string json)
    {
        if (Encoding.UTF8.GetByteCount(meter) is 0 or > KeyedTopic.MaxKeyBytes)
            return Invalid(InvalidSubjectKey, $"Message {sequence} names no meter of 1 to {KeyedTopic.MaxKeyBytes} bytes.");
        var bytes = JsonSerializer.SerializeToUtf8Bytes(json).Length;
        return bytes <= MaxBytes
            ? new KeyedEvent(meter, new MeterMessage(json))
            : Invalid(meter, $"Message {sequence} has {bytes} bytes; the limit is {MaxBytes}.");

        static KeyedEvent Invalid(string key, string problem) => new(key, new MeterMessage("", $"{problem} Only the broker has its body."));
    }

    public Reading Parse() => Problem is null
        ? JsonSerializer.Deserialize<Reading>(Json) ?? throw new InvalidDataException("The reading is null.")
        : throw new InvalidDataException(Problem);
}

public interface IMeter : IGrain
{
    [ReadOnly]
    Task<MeterState> Get();
}

public sealed record MeterState
{
    public int Readings { get; set; }

    public int OutOfOrder { get; set; }
}

public sealed class MeterGrain : Grain<MeterState>, IMeter
{
    public MeterGrain() => OnEvents<MeterMessage>(MeterMessage.Topic, events =>
    {
        foreach (var reading in events.Select(e => e.Value.Parse()))
        {
            State.Readings++;
            if (reading.Number != State.Readings) State.OutOfOrder++;
        }
    });

    public Task<MeterState> Get() => Task.FromResult(State);
}

public interface IPeak : IGrain
{
    [ReadOnly]
    Task<PeakState> Get();
}

public sealed record PeakState
{
    public int Readings { get; set; }

    public int Watts { get; set; }
}

/// <summary>A subscriber that a later version adds. It begins with the oldest retained reading.</summary>
public sealed class PeakGrain : Grain<PeakState>, IPeak
{
    public PeakGrain() => OnEvents<MeterMessage>(MeterMessage.Topic, events =>
    {
        State.Readings += events.Count;
        State.Watts = Math.Max(State.Watts, events.Max(e => e.Value.Parse().Watts));
    });

    public Task<PeakState> Get() => Task.FromResult(State);
}
