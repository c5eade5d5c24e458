#pragma once

#include "protocol/config/urls.h"
