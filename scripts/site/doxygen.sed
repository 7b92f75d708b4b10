# Marks the headers' plain comments as documentation for Doxygen.
# Banners and the comments inside macros stay plain.
/\/\* ----|\\$|^ *X\(/b
1s,^/\* ,/** @file\n * ,
s,^( *)/\* ,\1/** ,
s,([^ ] +)/\* ,\1/**< ,
