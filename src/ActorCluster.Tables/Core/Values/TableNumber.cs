using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Numerics;

namespace ActorCluster.Tables.Values;

/// <summary>Specifies why a number cannot be stored in a table.</summary>
public enum NumberProblem
{
    /// <summary>The number is valid.</summary>
    None,

    /// <summary>The text is not a decimal number.</summary>
    NotANumber,

    /// <summary>The number has more than 38 significant digits.</summary>
    TooPrecise,

    /// <summary>The number's absolute value is 10^126 or more.</summary>
    TooLarge,

    /// <summary>The number is not 0, and its absolute value is less than 10^-130.</summary>
    TooSmall,
}

/// <summary>
/// An exact decimal number as stored in tables, with up to 38 significant digits and a magnitude from 10^-130 to below 10^126 (Amazon DynamoDB
/// developer guide, "Data types": Number). It is never converted to a double. Invariant: the digits have no trailing zeros and 0 has exponent 0, so
/// equal numbers have equal fields.
/// </summary>
public readonly struct TableNumber : IComparable<TableNumber>, IEquatable<TableNumber>
{
    /// <summary>The maximum number of significant digits.</summary>
    public const int MaxDigits = TableLimits.NumberDigits;

    /// <summary>The maximum number of bytes that <see cref="WriteOrdered"/> writes.</summary>
    internal const int MaxOrderedBytes = 3 + (MaxDigits / 2);

    /// <summary>Exponent of the first digit, as in d.ddd × 10^n.</summary>
    const int MaxMagnitude = 125;

    const int MinMagnitude = -130;

    static readonly UInt128[] Powers = MakePowers();

    readonly UInt128 _digits;
    readonly short _exponent;
    readonly bool _isNegative;

    TableNumber(bool isNegative, UInt128 digits, int exponent) => (_isNegative, _digits, _exponent) = (isNegative, digits, (short)exponent);

    /// <summary>Gets a value that indicates whether the number is zero.</summary>
    public bool IsZero => _digits == 0;

    /// <summary>Gets the number of digits from the first nonzero digit to the last.</summary>
    public int SignificantDigits => CountDigits(_digits);

    /// <summary>Gets a value that indicates whether the number is less than zero.</summary>
    public bool IsNegative => _isNegative;

    int Magnitude => _exponent + SignificantDigits - 1;

    /// <summary>
    /// Gets the size that Amazon DynamoDB counts: one byte, plus one per digit pair (aligned to even powers of ten), plus one for a negative sign, up
    /// to 21.
    /// </summary>
    public int StoredBytes => IsZero ? 1 : Math.Min(2 + (Magnitude >> 1) - (_exponent >> 1) + (_isNegative ? 1 : 0), 21);

    /// <summary>Parses a decimal number with an optional sign, decimal point and exponent.</summary>
    /// <param name="text">The text.</param>
    /// <param name="number">The number, or 0 if the text is invalid.</param>
    /// <param name="isNarrow">
    /// Whether to parse like Amazon DynamoDB's legacy API, with a 32-bit scale: a larger scale is not a number, and near the limit the magnitude
    /// wraps around.
    /// </param>
    public static NumberProblem TryParse(ReadOnlySpan<char> text, out TableNumber number, bool isNarrow = false)
    {
        number = default;
        var rest = text;
        var isNegative = false;
        if (rest.Length > 0 && rest[0] is '+' or '-')
        {
            isNegative = rest[0] == '-';
            rest = rest[1..];
        }

        UInt128 digits = 0;
        int significant = 0, zeros = 0, seen = 0;
        var exponent = 0L;
        var afterPoint = false;
        var tooPrecise = false;
        var i = 0;
        for (; i < rest.Length; i++)
        {
            var c = rest[i];
            if (c == '.' && !afterPoint)
            {
                afterPoint = true;
                continue;
            }

            if (!char.IsAsciiDigit(c)) break;
            seen++;
            if (afterPoint) exponent--;
            if (c == '0')
            {
                // Zeros are significant only if a nonzero digit follows.
                if (significant > 0) zeros++;
                continue;
            }

            significant += zeros + 1;
            if (significant > MaxDigits) tooPrecise = true;
            else digits = (digits * Powers[zeros + 1]) + (uint)(c - '0');
            zeros = 0;
        }

        if (seen == 0) return NumberProblem.NotANumber;
        if (i < rest.Length)
        {
            if (rest[i] is not ('e' or 'E') || !TryReadExponent(rest[(i + 1)..], out var given)) return NumberProblem.NotANumber;
            exponent += given;
        }

        if (isNarrow && exponent is (< -int.MaxValue or > int.MaxValue)) return NumberProblem.NotANumber;
        if (isNarrow && significant == 0) return NumberProblem.None;
        // Zero also has a magnitude: the one that it is written with.
        var last = Math.Max(zeros + significant, 1);
        var magnitude = (isNarrow ? unchecked((int)exponent + last) : exponent + last) - 1;
        if (magnitude > MaxMagnitude) return NumberProblem.TooLarge;
        if (magnitude < MinMagnitude) return NumberProblem.TooSmall;
        if (significant == 0) return NumberProblem.None;
        if (tooPrecise) return NumberProblem.TooPrecise;
        number = new TableNumber(isNegative, digits, (int)exponent + zeros);
        return NumberProblem.None;
    }

    /// <summary>Parses a number that is expected to be valid.</summary>
    /// <exception cref="FormatException">The text is not a valid number.</exception>
    public static TableNumber Parse(string text) =>
        TryParse(text, out var number) == NumberProblem.None ? number : throw new FormatException($"'{text}' is not a valid table number");

    /// <summary>Adds two numbers. Returns the problem if the sum cannot be represented.</summary>
    public static NumberProblem TryAdd(TableNumber a, TableNumber b, out TableNumber sum)
    {
        var exponent = Math.Min(a._exponent, b._exponent);
        return TryMake(a.Scaled(exponent) + b.Scaled(exponent), exponent, out sum);
    }

    /// <summary>Negates a number.</summary>
    public static TableNumber operator -(TableNumber number) => number.IsZero
        ? number
        : new TableNumber(!number._isNegative, number._digits, number._exponent);

    static NumberProblem TryMake(BigInteger value, int exponent, out TableNumber number)
    {
        number = default;
        if (value.IsZero) return NumberProblem.None;
        var magnitude = BigInteger.Abs(value);
        while (true)
        {
            var (tenth, last) = BigInteger.DivRem(magnitude, 10);
            if (!last.IsZero) break;
            (magnitude, exponent) = (tenth, exponent + 1);
        }

        var significant = magnitude.ToString(CultureInfo.InvariantCulture).Length;
        if (exponent + significant - 1 > MaxMagnitude) return NumberProblem.TooLarge;
        if (exponent + significant - 1 < MinMagnitude) return NumberProblem.TooSmall;
        if (significant > MaxDigits) return NumberProblem.TooPrecise;
        number = new TableNumber(value.Sign < 0, (UInt128)magnitude, exponent);
        return NumberProblem.None;
    }

    BigInteger Scaled(int exponent) => (_isNegative ? -(BigInteger)_digits : _digits) * BigInteger.Pow(10, _exponent - exponent);

    /// <summary>Compares this number with another by numeric value.</summary>
    public int CompareTo(TableNumber other)
    {
        var sign = Sign;
        if (sign != other.Sign) return sign.CompareTo(other.Sign);
        if (sign == 0) return 0;
        var order = Magnitude.CompareTo(other.Magnitude);
        if (order == 0) order = Aligned().CompareTo(other.Aligned());
        return sign * order;
    }

    int Sign => IsZero ? 0 : _isNegative ? -1 : 1;

    /// <summary>Returns the digits, padded with zeros to 38 places.</summary>
    UInt128 Aligned() => _digits * Powers[MaxDigits - SignificantDigits];

    /// <summary>
    /// Writes bytes that sort like the numbers, whatever follows them: sign, magnitude, digit pairs and a terminator. A negative number's bytes are
    /// the complement of those of its absolute value.
    /// </summary>
    /// <param name="bytes">A buffer of at least <see cref="MaxOrderedBytes"/> bytes.</param>
    /// <returns>The number of bytes written.</returns>
    internal int WriteOrdered(Span<byte> bytes)
    {
        bytes[0] = IsZero ? (byte)1 : _isNegative ? (byte)0 : (byte)2;
        if (IsZero) return 1;
        var flip = _isNegative ? (byte)0xff : (byte)0;
        bytes[1] = (byte)((byte)(Magnitude - MinMagnitude) ^ flip);
        var count = 2;
        for (var left = Aligned(); left != 0; left = left % Powers[MaxDigits - 2] * 100)
            bytes[count++] = (byte)((byte)((byte)(left / Powers[MaxDigits - 2]) + 1) ^ flip);
        bytes[count++] = flip;
        return count;
    }

    /// <summary>Returns the number in plain decimal notation, without an exponent.</summary>
    public override string ToString()
    {
        if (IsZero) return "0";
        var digits = _digits.ToString(CultureInfo.InvariantCulture);
        var point = digits.Length + _exponent;
        var text = point <= 0 ? "0." + new string('0', -point) + digits
            : _exponent >= 0 ? digits + new string('0', _exponent)
            : string.Concat(digits.AsSpan(0, point), ".", digits.AsSpan(point));
        return _isNegative ? "-" + text : text;
    }

    /// <summary>Returns whether this number has the same numeric value as another.</summary>
    public bool Equals(TableNumber other) => _digits == other._digits && _exponent == other._exponent && _isNegative == other._isNegative;

    /// <inheritdoc/>
    public override bool Equals([NotNullWhen(true)] object? obj) => obj is TableNumber other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => (_digits, _exponent, _isNegative).GetHashCode();

    /// <summary>
    /// Parses an exponent of up to 64 bits. A huge one is clamped, still far beyond every limit, so that adding to it cannot overflow.
    /// </summary>
    static bool TryReadExponent(ReadOnlySpan<char> text, out long exponent)
    {
        const long Huge = 1L << 62;
        var isNumber = long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out exponent);
        exponent = Math.Clamp(exponent, -Huge, Huge);
        return isNumber;
    }

    static int CountDigits(UInt128 value)
    {
        var count = 0;
        while (count <= MaxDigits && value >= Powers[count]) count++;
        return count;
    }

    static UInt128[] MakePowers()
    {
        var powers = new UInt128[MaxDigits + 1];
        powers[0] = 1;
        for (var i = 1; i < powers.Length; i++) powers[i] = powers[i - 1] * 10;
        return powers;
    }
}
