using System.Collections.Concurrent;
using ActorCluster.Grains.Model;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>The state of one grain, as an application's own class that is stored as JSON.</summary>
sealed class JsonState<TState>(ReplicatedGrain grain) : StateModel
    where TState : class, new()
{
    static readonly ConcurrentDictionary<Type, RootCodec> Codecs = new();

    /// <summary>
    /// The state that was last written or read. The reference is weak, so that an idle grain holds no more than its bytes.
    /// <see cref="LiveState"/> keeps a large one alive while the grain is in use.
    /// </summary>
    WeakReference<SpareState>? _spare;

    /// <summary>The normalized form of the last bytes that were written, if it is a view of them.</summary>
    StoredJson? _normalized;

    public override Type ValueType => typeof(TState);

    public override bool IsJson => true;

    RootCodec Codec => field ??= Codecs.GetOrAdd(grain.GetType(), static type => new RootCodec(type));

    public override WorkingCopy Read(ByteString bytes)
    {
        var spare = SpareOf(bytes);
        if (spare is null)
        {
            var normalized = _normalized;
            spare = new SpareState(Codec, bytes, Codec.Decode(bytes)) { Normalized = bytes.Span == normalized?.Whole ? normalized : null };
            if (!bytes.IsEmpty) SetSpare(bytes, spare);
        }

        var (value, unknown) = spare.Take();
        return new Copy(this, value, bytes) { Unknown = unknown, Normalized = spare.Normalized, Original = spare };
    }

    public override bool CopiesCheaply(ByteString bytes) => bytes.Length <= GrainLimits.CopiedStateBytes && SpareOf(bytes)?.Plan is not null;

    public override SpareState? Peek(ByteString bytes) => SpareOf(bytes) is { HasGeneratedValues: false } spare ? spare : null;

    public override object Show(ByteString bytes) => SpareOf(bytes)?.Inspect() ?? Codec.Decode(bytes).Value!;

    public override ByteString Store(object value, ByteString? replaced = null) => Codec.Write(new Decoded((TState)value, null));

    /// <summary>A grain that has only collections or reminders has no state. A migration may give it one, but need not expect that case.</summary>
    public override ByteString Migrate(ByteString bytes, Func<ByteString, ByteString> convert)
    {
        try
        {
            return convert(bytes);
        }
        catch (Exception) when (bytes.IsEmpty)
        {
            return bytes;
        }
    }

    /// <summary>The check reads and writes the state, so the first turn needs to do neither.</summary>
    public override bool Open(ByteString bytes)
    {
        var hasGenerated = Codec.HasGeneratedMembers(bytes, out var plain);
        if (plain is { } state) SetSpare(bytes, new SpareState(Codec, bytes, state));
        return hasGenerated;
    }

    SpareState? SpareOf(ByteString bytes) => _spare is not null && _spare.TryGetTarget(out var spare) ? spare.Find(bytes) : null;

    void SetSpare(ByteString bytes, SpareState spare)
    {
        spare.Committed = ReferenceEquals(bytes, grain.Applied) ? null : SpareOf(grain.Applied);
        spare.Committed?.Committed = null;
        if (_spare is null) _spare = new(spare);
        else _spare.SetTarget(spare);
        grain.KeepLive(bytes)?.Spare = spare;
        if (bytes.Span == spare.Normalized?.Whole) _normalized = spare.Normalized;
    }

    sealed class RootCodec(Type grain) : JsonCodec(typeof(TState), grain)
    {
        readonly string _grainName = grain.Name;

        /// <summary>Gets the name of a member of a new state that is not known to be constant, or null. A hot reload can change it.</summary>
        string? GeneratedInitially => Serializer.Catalog.For(typeof(TState)) is ObjectCodec codec
            ? codec.Contract.GeneratedInitially
            : ConstantCode.GeneratedBy(typeof(TState).GetConstructor([])).IsEmpty ? null : typeof(TState).Name;

        public override Decoded Decode(ByteString bytes)
        {
            var read = bytes.IsEmpty ? new Decoded(new TState(), null) { Generated = GeneratedInitially } : base.Decode(bytes);
            return read.Value is null ? throw new InvalidDataException($"the stored state is null, not a {typeof(TState).Name}") : read;
        }

        public override Encoded Encode(Decoded value) => value.Value is null
            ? throw new InvalidOperationException($"{_grainName} set State to null. Call DeleteState instead.")
            : Serializer.Encode(typeof(TState), value.Value, value.Unknown);
    }

    sealed class Copy(JsonState<TState> model, object? value, ByteString bytes) : JsonCopy(model.Codec, value, bytes)
    {
        protected override void OnVerified(Decoded readBack)
        {
            var spare = new SpareState(model.Codec, Bytes, readBack) { Normalized = Normalized };
            Original = spare;
            model.SetSpare(Bytes, spare);
        }
    }
}
