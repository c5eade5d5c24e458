// The code of Asio, compiled once for the whole program (BOOST_ASIO_SEPARATE_COMPILATION).
//
// In a user's program, these definitions replace the inline ones of the user's own files, so they must
// support the deprecated interface too. The code of SSL and of Beast is in other object files, so that a
// program which compiles one of the three itself gets no duplicate symbols.
#undef BOOST_ASIO_NO_DEPRECATED
#include <boost/asio/impl/src.hpp>
