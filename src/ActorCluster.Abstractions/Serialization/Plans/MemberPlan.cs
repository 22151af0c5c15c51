using System.Runtime.InteropServices;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>The part of an <see cref="ObjectPlan{T}"/> for one member. Owners are passed by reference, because they can be structs.</summary>
abstract class MemberPlan<TOwner>
    where TOwner : notnull
{
    public static MemberPlan<TOwner> Create(StoredMember member, Plan? value) => value is null
        ? new Computed(member)
        : (MemberPlan<TOwner>)Activator.CreateInstance(typeof(MemberPlan<>.Stored<>).MakeGenericType(typeof(TOwner), member.Type), member, value)!;

    /// <summary>Returns the part for the property that names the class of an object.</summary>
    public static MemberPlan<TOwner> Create(JsonProperty label) => new Label(label.Name, JsonMarshal.GetRawUtf8Value(label.Value).ToArray());

    /// <summary>Returns a copy of the member's value, or null if it stores none.</summary>
    public virtual object? CopyOfValue(ref TOwner owner) => null;

    public virtual bool Same(ref TOwner owner, ref TOwner plain, WalkFindings walk) => true;

    public virtual void Copy(ref TOwner from, ref TOwner to, WrittenJsonCopier? earlier)
    {
    }

    public abstract bool TryWrite(GraphWriter writer, ref TOwner owner);

    /// <summary>Reads the property at the current token, and moves to the token after its value.</summary>
    public abstract bool TryRead(ref Utf8JsonReader json, ref TOwner owner);

    static bool IsAt(ref Utf8JsonReader json, StoredMember member) =>
        json.TokenType == JsonTokenType.PropertyName && json.ValueTextEquals(member.Utf8Name);

    sealed class Stored<TValue>(StoredMember member, Plan<TValue> value) : MemberPlan<TOwner>
    {
        readonly FieldReference<TOwner, TValue?> _field = Accessors.Reference<TOwner, TValue?>(member.Field!);
        readonly FieldNote? _note = member.FieldNote;
        readonly bool _isOptional = member.IsOptional;

        public override object? CopyOfValue(ref TOwner owner) => value.Copy(_field(ref owner), earlier: null);

        public override bool Same(ref TOwner owner, ref TOwner plain, WalkFindings walk) => value.Same(_field(ref owner), _field(ref plain), walk);

        public override void Copy(ref TOwner from, ref TOwner to, WrittenJsonCopier? earlier) =>
            _field(ref to) = value.Copy(_field(ref from), earlier);

        public override bool TryWrite(GraphWriter writer, ref TOwner owner)
        {
            // A value such as 0.00m is omitted too, and is then read as another one.
            if (_isOptional && EqualityComparer<TValue?>.Default.Equals(_field(ref owner), default))
                return value.Same(_field(ref owner), default, WalkFindings.Untracked);

            writer.Json.WritePropertyName(member.EncodedName);
            if (!value.TryWrite(writer, _field(ref owner))) return false;
            _note?.Write(writer.Json);
            return true;
        }

        public override bool TryRead(ref Utf8JsonReader json, ref TOwner owner)
        {
            if (!IsAt(ref json, member)) return _isOptional;
            return json.Read() && value.TryRead(ref json, out _field(ref owner)) && json.Read() && _note?.TrySkip(ref json) != false;
        }
    }

    /// <summary>A property without data of its own, which is written only for readers that do not have the class.</summary>
    sealed class Computed(StoredMember member) : MemberPlan<TOwner>
    {
        public override bool TryWrite(GraphWriter writer, ref TOwner owner)
        {
            writer.WriteComputed(member, owner);
            return true;
        }

        public override bool TryRead(ref Utf8JsonReader json, ref TOwner owner) => !IsAt(ref json, member) || (json.TrySkip() && json.Read());
    }

    sealed class Label(string name, byte[] raw) : MemberPlan<TOwner>
    {
        public override bool TryWrite(GraphWriter writer, ref TOwner owner)
        {
            writer.Json.WritePropertyName(name);
            writer.Json.WriteRawValue(raw, skipInputValidation: true);
            return true;
        }

        /// <summary>The value has selected this plan, so only its position is checked.</summary>
        public override bool TryRead(ref Utf8JsonReader json, ref TOwner owner) =>
            json.TokenType == JsonTokenType.PropertyName && json.ValueTextEquals(name) && json.TrySkip() && json.Read();
    }
}
